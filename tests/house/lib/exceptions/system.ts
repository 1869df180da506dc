import type { Exception } from './exception.ts';

const kernel = 'packages/kernel/src';
const system = 'packages/system/src';

export const SYSTEM: readonly Exception[] = [
  { path: 'packages/host/src/system/linux.ts', rule: 'write', because: 'makes the directories of the agent' },
  { path: 'packages/host/src/system/windows.ts', rule: 'write', because: 'makes the directories of the agent' },
  { path: 'packages/host/src/system/units.ts', rule: 'write', because: 'writes and removes the unit of the agent' },
  { path: 'packages/host/src/cluster/images.ts', rule: 'write', because: 'records the image of each release' },
  { path: 'packages/host/src/cluster/same-namespace.ts', rule: 'write', because: 'records the uid of a namespace' },
  { path: 'packages/host/src/backups/archives.ts', rule: 'write', because: 'writes the backup of a fleet' },
  { path: 'packages/host/src/backups/backups.ts', rule: 'write', because: 'makes their directory, deletes old ones' },
  { path: `${kernel}/system/clock.ts`, rule: 'wall-clock', because: 'is the machine’s clock' },
  { path: `${kernel}/system/platform.ts`, rule: 'environment', because: 'hands on where Windows and its tools are' },
  { path: `${kernel}/helper/version.ts`, rule: 'environment', because: 'finds Git on the PATH' },
  { path: `${kernel}/system/windows-files.ts`, rule: 'write', because: 'flushes and replaces files on Windows' },
  { path: `${kernel}/system/spare-memory.ts`, rule: 'timers', because: 'its timer must keep no process alive' },
  { path: `${kernel}/system/timers.ts`, rule: 'timers', because: 'is the event loop’s timers' },
  { path: `${kernel}/spawn/child.ts`, rule: 'timers', because: 'keeps the event loop running for a child' },
  { path: `${kernel}/crypto/key-file.ts`, rule: 'write', because: 'keeps key files' },
  {
    path: `${kernel}/system/private-socket.ts`,
    rule: 'write',
    because: 'gives private sockets their mode, and removes dead ones',
  },
  { path: `${kernel}/system/replace-file.ts`, rule: 'write', because: 'replaces files atomically' },
  { path: `${kernel}/ownership/socket-diagnostics.ts`, rule: 'write', because: 'asks the kernel over a socket' },
  { path: `${kernel}/ownership/tree.ts`, rule: 'write', because: 'removes trees that programs wrote' },
  { path: `${kernel}/store/sqlite/files.ts`, rule: 'write', because: 'gives the store’s files their names and modes' },
  { path: `${kernel}/store/sqlite/offline.ts`, rule: 'write', because: 'returns to the copy from before an upgrade' },
  { path: 'packages/kernel/src/helper/start.ts', rule: 'write', because: 'opens the log of the helper that it starts' },
  { path: `${kernel}/helper/bounded-log.ts`, rule: 'write', because: 'keeps the log of the router or an agent' },
  { path: `${kernel}/helper/descriptors.ts`, rule: 'write', because: 'opens /dev/null' },
  { path: `${system}/background/priority.ts`, rule: 'write', because: 'lowers priorities in /proc' },
  {
    path: `${system}/linux/control-group.ts`,
    rule: 'write',
    because: 'makes, fills and removes control groups',
  },
  { path: `${system}/files.ts`, rule: 'write', because: 'keeps the files of activation directories' },
  { path: `${system}/sandbox/machine-overlays.ts`, rule: 'write', because: 'makes mount points' },
  { path: `${system}/user/shift.ts`, rule: 'write', because: 'moves owners into a container’s range' },
  { path: `${system}/user/tree.ts`, rule: 'write', because: 'gives trees that programs wrote to their users' },
  {
    path: `${system}/user/state-access.ts`,
    rule: 'write',
    because: 'gives states to their users, and takes them back',
  },
  { path: `${system}/user/give.ts`, rule: 'write', because: 'gives activation directories to their users' },
  { path: `${system}/keys/keyring.ts`, rule: 'write', because: 'makes the directory of the keys' },
  { path: `${system}/keys/signer-files.ts`, rule: 'write', because: 'deletes the signers that were replaced' },
];
