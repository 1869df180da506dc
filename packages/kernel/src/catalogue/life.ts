import { entries } from './entry.ts';

export const lifeErrors = entries({});
