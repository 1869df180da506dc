import { entries } from './entry.ts';

export const compiledErrors = entries({});
