import { realpath } from 'node:fs/promises';
import { basename, dirname, join } from 'node:path';
import type { StateContract } from '@idunn/config';
import { PathTrust, type Pinned, pin } from '@idunn/kernel/ownership';
import { SIDE_FILES } from '@idunn/kernel/state-files';
import { LEASE_FILE } from './lease-carriers.ts';

/** `directory`: the state root, or one on the way to a store. `files`: a store of files. */
export type StatePart = 'directory' | 'files' | 'database' | 'lease-file';

type Visit = (entry: Pinned, part: StatePart) => Promise<void> | void;

/**
 * Visits the state root, its existing stores and the directories between. Each is pinned through its parent, so no name
 * is resolved twice and no link is followed. Throws if a user other than root could replace the state root, or if a
 * store is not of its declared kind.
 */
export async function walkState(state: StateContract, enter: Visit, leave?: Visit): Promise<void> {
  const untrusted = await new PathTrust(0).checkWayTo(state.root);
  if (untrusted !== null) throw new Error(`the way to ${state.root} is not root’s own, for ${untrusted.because}`);
  const parts = [...partsOf(state)];
  const visit = async (name: string, path: string, part: StatePart): Promise<void> => {
    await using entry = await pin(name);
    // SQLite removes its side files at any time.
    if (entry === null || entry.status.nlink === 0) return;
    refuseOtherKind(entry, part, join(state.root, path));
    await enter(entry, part);
    for (const [below, its] of parts) {
      if (dirname(below) === path) await visit(`${entry.path}/${basename(below)}`, below, its);
    }
    await leave?.(entry, part);
  };
  await visit(await realpath(state.root), '.', 'directory');
}

/** The files and directories of a state, by their path below the state root. */
function partsOf({ stores, lease }: StateContract): ReadonlyMap<string, StatePart> {
  const parts = new Map<string, StatePart>();
  for (const { path } of stores) {
    for (let above = dirname(path); above !== '.'; above = dirname(above)) parts.set(above, 'directory');
  }
  for (const { kind, path } of stores) {
    if (kind === 'files') parts.set(path, 'files');
    else for (const side of ['', ...SIDE_FILES]) parts.set(`${path}${side}`, 'database');
  }
  if (lease === 'file') for (const side of ['', ...SIDE_FILES]) parts.set(`${LEASE_FILE.path}${side}`, 'lease-file');
  return parts;
}

function refuseOtherKind({ status }: Pinned, part: StatePart, path: string): void {
  if (part === 'directory' || part === 'files') {
    if (!status.isDirectory()) throw new Error(`${path} is not a directory`);
  } else if (!status.isFile() || status.nlink !== 1) throw new Error(`${path} is not a regular file with one link`);
}
