export type { InstallEnvironment } from './context.ts';
export { becomeDaemon, startDetached, startForeground } from './daemon-process.ts';
export { decline } from './decline.ts';
export { isRunning, removeFleetFiles } from './fleet-files.ts';
export { maintain } from './records-tool.ts';
export { sudoCaller } from './sudo-caller.ts';
export { controlUnit, installedUnit, journalctl, systemctl, systemdRuns, type Unit, unitOf } from './unit.ts';
export { exists, makeOwnDirectory, replaceFile, writeOnce } from './write-once.ts';
