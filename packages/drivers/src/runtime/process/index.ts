export { delegatedGroup, moveToScope } from './delegated-group.ts';
export { createProcessDriver, type ProcessDriver } from './driver.ts';
export { whyNotIsolated } from './isolation/namespaces.ts';
export { fencingJoined } from './join/fence.ts';
export type { ProcessDriverOptions } from './options.ts';
export { createSandboxFinder, type FindSandbox } from './rehearsal/sandbox.ts';
export { createMigrationDriver } from './tasks/migration-driver.ts';
export type { TrialFacts, TrialStartRequest } from './try/try-start.ts';
export { type TreeUsage, usageOfActivations } from './usage.ts';
