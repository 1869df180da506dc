export { createWorkloadDriver, type WorkloadDriver } from './driver.ts';
export { createJobs } from './jobs.ts';
export type { ObserverEndpoint } from './launch-document.ts';
export { containerOfLaunch } from './log-names.ts';
export { type LogSpan, spanAfter, spansIn, spansOf, timesOf } from './log-times.ts';
export type { WorkloadDriverOptions } from './options.ts';
export { lastKeptValues } from './secrets.ts';
