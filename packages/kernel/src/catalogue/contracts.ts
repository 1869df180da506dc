import { entries } from './entry.ts';

export const contractsErrors = entries({});
