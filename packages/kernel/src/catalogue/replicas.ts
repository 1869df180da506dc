import { entries } from './entry.ts';

export const replicasErrors = entries({});
