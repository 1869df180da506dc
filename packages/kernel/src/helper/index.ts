export { boundedLog, type EventLogFile } from './bounded-log.ts';
export { installedBuild } from './build.ts';
export { ownBundles } from './bundles.ts';
export * from './descriptors.ts';
export { type IdunnInstallation, installationAt, installationOf, ownInstallation } from './installation.ts';
export { readLines, writeLine } from './lines.ts';
export * from './link.ts';
export * from './run-program.ts';
export { type HelperLaunch, startHelper } from './start.ts';
