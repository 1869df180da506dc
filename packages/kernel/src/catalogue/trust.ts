import { entries } from './entry.ts';

export const trustErrors = entries({});
