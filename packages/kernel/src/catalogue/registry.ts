import { entries } from './entry.ts';

export const registryErrors = entries({});
