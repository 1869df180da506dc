import { entries } from '../entry.ts';

export const nomadErrors = entries({});
