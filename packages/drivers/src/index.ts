/** The front door: one folder for each outside system. */

export * from './acme/index.ts';
export * from './activations/index.ts';
export * from './adopt/index.ts';
export * from './attendant/index.ts';
export * from './backup/index.ts';
export * from './bubblewrap/index.ts';
export * from './channel/index.ts';
export { createContainerRunner } from './container-runner/runner.ts';
export * from './git/index.ts';
export * from './keys/keyring.ts';
export { isFailureLog, withBuildLogs } from './logs/failure-log.ts';
export { logReader, type Whose } from './logs/log-reader.ts';
export type * from './logs/port.ts';
export * from './migration/index.ts';
export * from './observer-link/index.ts';
export * from './process/index.ts';
export * from './removal/index.ts';
export * from './router/index.ts';
export * from './runner/index.ts';
export * from './secrets/index.ts';
export * from './sites/index.ts';
export * from './sqlite-lease/index.ts';
export type * from './supervisor/executing.ts';
export type * from './supervisor/joining.ts';
export type * from './supervisor/port.ts';

// Aliases for the names that were released.

export type { ReaderAccount as Account } from './git/reader.ts';
export type { ObserverDriver as ObserverLink } from './observer-link/observer-link.ts';
export * from './proxies/directory.ts';
export * from './proxies/dispatch.ts';
export type * from './proxies/port.ts';
export type * from './supervisor/manager.ts';
export type * from './trial.ts';
