import { entries } from './entry.ts';

export const rolloutsErrors = entries({});
