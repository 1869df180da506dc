import { entries } from '../entry.ts';

export const haproxyErrors = entries({});
