import { entries } from '../entry.ts';

export const managersErrors = entries({});
