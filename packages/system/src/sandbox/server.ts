import type { ChildProcess } from 'node:child_process';
import { join } from 'node:path';
import { killGroup } from '@idunn/kernel';
import { findBubblewrap } from './find.ts';
import { namesOf, ownFiles } from './own-files.ts';
import { createSandboxFinder } from './probe.ts';
import { sandboxCommand, separated } from './sandbox.ts';

/** Debian's PostgreSQL links its dictionaries here. */
const DICTIONARIES = '/var/cache/postgresql';

const findSandbox = createSandboxFinder(() => findBubblewrap());

/**
 * The argv prefix of a throwaway server, which starts in the first of its directories. SQL can call other servers, as
 * `dblink` does, so the server has no network either. On a machine without a sandbox the prefix is empty, unless the
 * server is for a preview, whose code might take it over.
 */
export async function serverSandbox(
  program: string,
  directories: readonly [string, ...string[]],
  isForPreview: boolean,
): Promise<readonly string[]> {
  const bubblewrap = await findSandbox();
  if (!bubblewrap.ok && isForPreview) {
    throw new Error(`a server for a preview needs a sandbox. ${bubblewrap.refusal.reason}`);
  }
  if (!bubblewrap.ok) return [];
  const write = Object.fromEntries(directories.map((path) => [path, path]));
  const read = [DICTIONARIES, ...namesOf(program).map((path) => join(path, '../../share'))];
  const mounts = await ownFiles({ hidden: [], programs: [program], read, write });
  return sandboxCommand(bubblewrap.value, { ...separated(), mounts, cwd: directories[0] });
}

/**
 * Kills a server that was spawned `detached`, with its sandbox. A signal to bubblewrap alone is not enough: while it
 * starts, its child does not yet die with it.
 */
export function killServer(child: ChildProcess): void {
  // The pid names the process group only until the child is reaped (F12).
  if (child.exitCode === null && child.signalCode === null) killGroup(child);
}
