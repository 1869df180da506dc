import { DATA } from './data.ts';
import { DRIVERS } from './drivers.ts';
import type { Exception } from './exception.ts';
import { PROGRAMS } from './programs.ts';
import { RELEASES } from './releases.ts';
import { SYSTEM } from './system.ts';

export const EXCEPTIONS: readonly Exception[] = [...DATA, ...DRIVERS, ...PROGRAMS, ...RELEASES, ...SYSTEM];
