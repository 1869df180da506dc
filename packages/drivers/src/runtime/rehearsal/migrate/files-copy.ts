import { createHash } from 'node:crypto';
import { lstat, readdir } from 'node:fs/promises';
import type { StateChange } from '@idunn/authority';
import type { Outcome } from '@idunn/kernel';
import { OWN_FILES } from '@idunn/kernel/state-files';
import { type OverlayUse, onTrialCopy, type TrialCopy } from '@idunn/stores';
import { stateOf } from '@idunn/stores/backups/restore';
import { withOwnerFirst } from '@idunn/system';
import type { MigrationDeps } from './deps.ts';

export interface CopyOrder {
  /** Names a scratch directory, which the caller ends. */
  readonly id: string;
  readonly change: StateChange;
  readonly overlayUse: OverlayUse;
  /** The change begins with empty stores. */
  readonly isFresh?: boolean;
}

/** Tries a change on a copy of the stores. `attempt` gets the change with the user that owns the copy. */
export async function onCopyOfFiles<T>(
  { programs, backup: { scratch } }: MigrationDeps,
  { id, change, overlayUse, isFresh = false }: CopyOrder,
  signal: AbortSignal,
  attempt: (copy: TrialCopy, change: StateChange) => Promise<Outcome<T>>,
): Promise<Outcome<T>> {
  const state = stateOf(change.plan);
  const plan = { ...change.plan, launch: withOwnerFirst(change.plan.launch, state) };
  const runs = await programs.userOf({ ...change, plan });
  if (!runs.ok) return runs;
  const confinement = await programs.confinementOf(plan);
  const request = {
    target: plan.target,
    state: isFresh ? { ...state, stores: [] } : state,
    launch: plan.launch,
    // The plan of a program that embeds Idunn has no limit.
    limitBytes: plan.rehearsal?.copyLimitBytes ?? Number.MAX_SAFE_INTEGER,
    confinement,
    overlayUse,
    runs: runs.value,
    keepsLinks: confinement !== 'nothing',
    directory: await scratch.begin(id),
  };
  return onTrialCopy(request, scratch.contextOf(id, signal), (copy) => attempt(copy, { ...change, plan }));
}

/**
 * A digest that changes when a file below `root` is written, added or removed. It reads no content. Of a store
 * under an overlay, the copy holds exactly what has changed. Throws if there are more entries than `limit`.
 */
export async function fingerprintOf(
  root: string,
  limit: number = Number.POSITIVE_INFINITY,
  withModes: boolean = false,
): Promise<string> {
  const hash = createHash('sha256');
  let entries = 0;
  // Names are read as bytes, because a file's name need not be UTF-8.
  const visit = async (directory: Buffer): Promise<void> => {
    const names = await readdir(directory, 'buffer');
    entries += names.length;
    if (entries > limit) throw new RangeError(`${root} has more than ${limit} entries`);
    for (const name of names.toSorted((a, b) => a.compare(b))) {
      const path = Buffer.concat([directory, Buffer.from('/'), name]);
      const text = name.toString();
      const status = await lstat(path, { bigint: true });
      // A mere reader of a SQLite database creates these.
      const isSideFile = text.endsWith('-shm') || (text.endsWith('-wal') && status.size === 0n);
      if (isSideFile || text.startsWith(OWN_FILES)) continue;
      hash.update(path);
      if (withModes) hash.update(`\0${status.mode}`);
      if (status.isDirectory()) await visit(path);
      else hash.update(`\0${status.ino} ${status.size} ${status.mtimeNs}\0`);
    }
  };
  await visit(Buffer.from(root));
  return hash.digest('hex');
}

/**
 * A fingerprint that also changes with a file's permissions. It suits only a copy, because Idunn itself changes the
 * permissions of live data when it hands that to a user.
 */
export const fingerprintWithModes = (root: string): Promise<string> => fingerprintOf(root, undefined, true);
