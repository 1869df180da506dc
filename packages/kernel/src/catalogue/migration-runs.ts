import { entries } from './entry.ts';

export const migrationRunsErrors = entries({});
