import { entries } from './entry.ts';

export const graphErrors = entries({});
