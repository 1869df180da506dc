import { entries } from './entry.ts';

export const pageErrors = entries({});
