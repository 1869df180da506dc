import { entries } from '../entry.ts';

export const nginxErrors = entries({});
