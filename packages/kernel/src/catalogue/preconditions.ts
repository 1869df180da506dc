import { entries } from './entry.ts';

export const preconditionsErrors = entries({});
