export {
  asAwaited,
  type BackgroundWork,
  backgroundWork,
  isAwaited,
  type KillNote,
  noteKill,
  queued,
} from './background.ts';
export { boundedLog, type EventLogFile } from './bounded-log.ts';
export { installedBuild } from './build.ts';
export { ownBundles } from './bundles.ts';
export { type CopyMeter, copyMeter, PROGRESS_MARK, progressText, sizeText } from './copy-meter.ts';
export * from './copy-progress.ts';
export { type CpuSample, CpuWaitMeter, sampleCpu, threadsOf } from './cpu-wait.ts';
export * from './descriptors.ts';
export * from './exits.ts';
export { type IdunnInstallation, installationAt, installationOf, ownInstallation, ownVersion } from './installation.ts';
export { readLines, writeLine } from './lines.ts';
export * from './link.ts';
export * from './open-files.ts';
export * from './run-program.ts';
export { type HelperLaunch, startHelper } from './start.ts';
export { MOST_LIMIT_FACTOR, watchCpuWait, withoutWaiting, workTimers } from './time-limit.ts';
