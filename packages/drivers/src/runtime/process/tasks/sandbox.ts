// The sandbox of every program that runs outside an activation: migrations, scrubs, rehearsals, replays and trials.

import { dirname, join } from 'node:path';
import type { Outcome } from '@idunn/kernel';
import { type OverlaidCopy, withOverlays } from '@idunn/stores';
import {
  boundPaths,
  isBelow,
  type MachineFiles,
  type Mount,
  machineFiles,
  ownFiles,
  realPaths,
  type Shown,
  SOCKET_DIRECTORIES,
  sandboxCommand,
  separated,
  TEMPORARY,
} from '@idunn/system';
import { sandboxMounts, type View } from '../writable/mounts.ts';

/**
 * What a task reaches beyond its own files.
 *
 * - `preview`: only the system's programs.
 * - `copy`: it reads the machine's files, but reaches no socket or named pipe.
 * - `live`: a migration of the live data reads the machine's files, without the directories of sockets.
 * - `granted`: the binding lets a rehearsal reach the machine's servers, so nothing is hidden.
 */
export type Reach = 'preview' | 'copy' | 'live' | 'granted';

export interface TaskSandbox {
  readonly reach: Reach;
  readonly hasNetwork: boolean;
  /** The parent of `temporary` must be private to this run. */
  readonly files: Omit<MachineFiles, 'overlays' | 'sockets'> & { readonly temporary: string };
  /** The writable paths of a release, and the path by which the program knows that release. */
  readonly view: { readonly writable: View | null; readonly release: string } | null;
  /** The sockets of its stand-ins and temporary servers. */
  readonly ownSockets: readonly string[];
  readonly copy: OverlaidCopy | undefined;
  readonly cwd: string;
}

/**
 * Calls `run` with the sandbox's argv prefix and the directories that have no overlay. The prefix is valid until `run`
 * ends.
 */
export function withTaskSandbox<T>(
  bubblewrap: string,
  task: TaskSandbox,
  run: (prefix: readonly string[], exposed: readonly string[]) => Promise<Outcome<T>>,
): Promise<Outcome<T>> {
  const { reach, files, copy, hasNetwork, cwd } = task;
  const covered = [...TEMPORARY, ...SOCKET_DIRECTORIES, ...files.hidden, ...Object.keys(files.write)];
  const machine = { directory: join(dirname(files.temporary), 'machine'), covered: realPaths(covered) };
  return withOverlays({ copy, ...(reach === 'copy' && { machine }) }, 'sandbox', async (enter, overlays) => {
    const mounts = await mountsOf(task, overlays.mounts);
    const sandbox = { ...separated({ hasNetwork }), mounts: [...mounts, ...viewOf(task, mounts)], cwd };
    return run([...enter, ...sandboxCommand(bubblewrap, sandbox)], overlays.exposed);
  });
}

async function mountsOf(task: TaskSandbox, overlays: readonly Shown[]): Promise<readonly Mount[]> {
  const { files } = task;
  const hidden = [...SOCKET_DIRECTORIES, ...files.hidden];
  switch (task.reach) {
    case 'preview':
      return ownFiles(files);
    case 'copy':
      return machineFiles({ ...files, hidden, overlays, sockets: await socketsExcept(task.ownSockets) });
    case 'live':
      // Single sockets are not masked here. Bubblewrap fails if one has vanished by its start, and that failure would
      // come while the service is stopped.
      return machineFiles({ ...files, hidden });
    case 'granted': {
      const write = { ...Object.fromEntries(TEMPORARY.map((path) => [path, path])), ...files.write };
      return machineFiles({ hidden: [], programs: [], read: files.read, write });
    }
  }
}

export const socketsExcept = async (own: readonly string[]): Promise<string[]> =>
  (await boundPaths()).filter((path) => !own.includes(path));

/** The writable paths, under each name by which the release is mounted. */
function viewOf({ view }: TaskSandbox, mounts: readonly Mount[]): readonly Mount[] {
  if (!view?.writable) return [];
  const isMounted = mounts.some(({ destination }) => isBelow(destination, view.release));
  return [...sandboxMounts(view.writable), ...(isMounted ? sandboxMounts(view.writable, view.release) : [])];
}
