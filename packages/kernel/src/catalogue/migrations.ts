import { entries } from './entry.ts';

export const migrationsErrors = entries({});
