import { entries } from '../entry.ts';

export const firewallErrors = entries({});
