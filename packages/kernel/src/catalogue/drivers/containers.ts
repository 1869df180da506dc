import { entries } from '../entry.ts';

export const containersErrors = entries({});
