import { entries } from '../entry.ts';

export const systemdErrors = entries({});
