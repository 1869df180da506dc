import { entries } from './entry.ts';

export const siteServerErrors = entries({});
