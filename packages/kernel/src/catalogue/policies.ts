import { entries } from './entry.ts';

export const policiesErrors = entries({});
