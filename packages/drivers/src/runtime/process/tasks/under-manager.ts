import { join } from 'node:path';
import { withOverlays } from '../../../state/trial/overlays.ts';
import { realPaths, SOCKET_DIRECTORIES } from '../../../system/sandbox/machine-files.ts';
import { TEMPORARY } from '../../../system/sandbox/own-files.ts';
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
  // A container does not see the machine's files.
  const isOverlaid = reach === 'copy' && manager.images === undefined;
  const machine = { directory: join(order.files.own, 'machine'), covered: realPaths([...TEMPORARY, ...hidden]) };
  return (signal) =>
    withOverlays({ copy, ...(isOverlaid && { machine }) }, 'manager', async (_enter, shown) => {
      const sockets = isOverlaid ? await socketsExcept(ownSocketsOf(order.request)) : [];
      const masked = shown.filter(({ kind }) => kind === 'cover').map(({ destination }) => destination);
      const isolation = {
        copy: copy?.path ?? null,
        network: hasNetwork,
        hidden: [...hidden, ...sockets, ...masked],
        overlays: shown.filter((one) => one.kind === 'read-only'),
      };
      return runUnderManager(manager, { ...order, isolation }, options, signal);
    });
}
