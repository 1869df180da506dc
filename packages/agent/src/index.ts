export type * from './system.ts';

// Aliases for the names that were released.

export type { Runtime as SystemDrivers, RuntimeContext as DriverSite } from '@idunn/host';
