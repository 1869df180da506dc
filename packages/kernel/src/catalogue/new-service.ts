import { entries } from './entry.ts';

export const newServiceErrors = entries({});
