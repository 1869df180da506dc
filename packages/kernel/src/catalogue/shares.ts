import { entries } from './entry.ts';

export const sharesErrors = entries({});
