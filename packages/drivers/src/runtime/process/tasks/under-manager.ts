import { chmodSync, existsSync, mkdirSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import type { LaunchContract } from '@idunn/config';
import { withOverlays } from '@idunn/stores';
import { ifAllowed, isBelow, realPaths, SOCKET_DIRECTORIES, TEMPORARY } from '@idunn/system';
import { isDirectory } from '@idunn/system/files';
import type { ProcessManager } from '../../supervisor/manager.ts';
import { ownSocketsOf } from '../database-relay/addresses.ts';
import type { LaunchOrder } from '../managed/launch.ts';
import type { ProcessDriverOptions } from '../options.ts';
import { runUnderManager } from './runner.ts';
import { socketsExcept, type TaskSandbox } from './sandbox.ts';
import type { RunTask } from './task.ts';

export type TaskConfinement = Pick<TaskSandbox, 'reach' | 'hasNetwork' | 'copy'> & {
  readonly hidden: readonly string[];
};

/** Prepares a task in a container or a unit, which reaches no more than it would in the sandbox. */
export function underManager(
  manager: ProcessManager,
  order: LaunchOrder,
  { reach, hasNetwork, copy, hidden: fleetPaths }: TaskConfinement,
  options: ProcessDriverOptions,
): RunTask {
  const hidden = reach === 'granted' ? [] : [...SOCKET_DIRECTORIES, ...fleetPaths];
  // A container needs no overlays, because it does not see the machine's files.
  const isOverlaid = reach === 'copy' && manager.images === undefined;
  const machine = { directory: join(order.files.own, 'machine'), covered: realPaths([...TEMPORARY, ...hidden]) };
  if (isOverlaid) makeMountPoints(order.request.launch, machine.covered);
  return (signal) =>
    withOverlays({ copy, ...(isOverlaid && { machine }) }, 'manager', async (_enter, { mounts }) => {
      const sockets = isOverlaid ? await socketsExcept(ownSocketsOf(order.request)) : [];
      const masked = mounts.filter(({ kind }) => kind === 'cover').map(({ destination }) => destination);
      const isolation = {
        copy: copy?.path ?? null,
        network: hasNetwork,
        hidden: [...hidden, ...sockets, ...masked],
        overlays: mounts.filter((mount) => mount.kind === 'read-only'),
      };
      return runUnderManager(manager, { ...order, isolation }, options, signal);
    });
}

/** Creates the missing destinations of the binding's mounts, which systemd cannot do in a read-only overlay. */
function makeMountPoints({ manager }: LaunchContract, covered: readonly string[]): void {
  for (const { source, destination } of manager && 'mounts' in manager ? manager.mounts : []) {
    if (existsSync(destination) || !existsSync(source) || covered.some((directory) => isBelow(destination, directory)))
      continue;
    // If this fails, systemd reports the mount.
    ifAllowed(() => {
      makePassable(isDirectory(source) ? destination : dirname(destination));
      if (!isDirectory(source)) writeFileSync(destination, '', { flag: 'wx' });
    });
  }
}

/** Creates directories with mode 755, because the daemon's umask would close them to the service's user. */
function makePassable(directory: string): void {
  if (existsSync(directory)) return;
  makePassable(dirname(directory));
  mkdirSync(directory);
  chmodSync(directory, 0o755);
}
