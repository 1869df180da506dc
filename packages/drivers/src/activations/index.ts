export { createWorkloadDriver, type WorkloadDriver } from './driver.ts';
export type { ObserverEndpoint } from './launch-document.ts';
export type { WorkloadDriverOptions } from './options.ts';
