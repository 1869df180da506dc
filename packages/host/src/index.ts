export type * from './exec/port.ts';
export type * from './host.ts';
export { openHost } from './open-host.ts';
export type * from './options.ts';
export { type LinuxRuntime, openLinuxRuntime } from './runtime/linux.ts';
export type * from './runtime/port.ts';
export type * from './upkeep/port.ts';
export { createUpkeep } from './upkeep/upkeep.ts';
