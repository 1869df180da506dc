import { entries } from '../entry.ts';

export const proxiesErrors = entries({});
