export type { LogReader } from '@idunn/drivers';
export { createTraffic, type RegionTraffic } from '@idunn/host';
export type { ApiParts } from './access/api/deps.ts';
export { EventLog } from './access/api/event-log.ts';
export { apiServer } from './access/api/server.ts';
