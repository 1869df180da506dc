export type { LogReader } from '@idunn/drivers';
export { createTraffic, type RegionTraffic } from '@idunn/host';
export type { ApiParts } from './api/deps.ts';
export { EventLog } from './api/event-log.ts';
export { apiServer } from './api/server.ts';
