import { entries } from './entry.ts';

export const sitesErrors = entries({});
