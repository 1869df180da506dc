export { installedBuild } from './build.ts';
export { readLines, writeLine } from './lines.ts';
export { type HelperLaunch, startHelper } from './start.ts';
