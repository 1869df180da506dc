export type { LogReader } from '@idunn/drivers';
export { createTraffic, type RegionTraffic } from '@idunn/host';
export { EventLog } from './api/event-log.ts';
export type { ApiParts } from './api/parts.ts';
export { apiServer } from './api/server.ts';
