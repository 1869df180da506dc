export type * from './system.ts';
// Released under these names.
export type { DriverContext as DriverSite } from './system.ts';
