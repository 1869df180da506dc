import { entries } from './entry.ts';

export const batchesErrors = entries({});
