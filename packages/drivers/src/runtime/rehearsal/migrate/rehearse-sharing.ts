import type { StateChange } from '@idunn/authority';
import { traitsOf } from '@idunn/config';
import { type Outcome, ok } from '@idunn/kernel';
import { type SharingFindings, type TrialCopy, type TrialDatabase, watchSchemas } from '@idunn/stores';
import { stateOf } from '@idunn/stores/backups/restore';
import type { MigrationDeps } from './deps.ts';
import { fingerprintOf } from './files-copy.ts';

export type TrialServer = Omit<TrialDatabase, 'access'> & Partial<Pick<TrialDatabase, 'access'>>;

/** Stands in for the copy of a database if the state has only files. It never reports a change. */
export const NO_SERVER: TrialServer = {
  copyMs: 0,
  copiedBytes: 0,
  liveBytes: 0,
  leftOut: [],
  warnings: [],
  differences: async () => [],
  emptiedTables: async () => [],
  countRows: async () => [],
  whyBusy: async () => null,
  watch: async () => async () => false,
  endSessions: async () => {},
  compare: async () => ({ changes: [], breaksOld: [], breaksSinceFirst: async () => [] }),
};

interface SharedRun {
  readonly deps: MigrationDeps;
  readonly id: string;
  readonly change: StateChange;
  readonly files: TrialCopy;
  readonly signal: AbortSignal;
}

export type FilesCompared = SharingFindings & { readonly isChanged: boolean };

/**
 * Watches the files that two builds may share. Call it before any program has run on the copy. The returned function
 * says what the migration and the new build's start did to them. Any write counts, because a program may migrate as it
 * starts.
 */
export async function watchSharedFiles(run: SharedRun): Promise<Outcome<() => Promise<FilesCompared>>> {
  const { deps, id, change, files, signal } = run;
  const state = stateOf(change.plan);
  if (!traitsOf(state).sharesFiles)
    return ok(async () => ({ changes: [], breaks: [], unshared: null, isChanged: false }));
  const runs = await deps.programs.userOf(change);
  if (!runs.ok) return runs;
  const copy = { path: files.path, runs: runs.value };
  const compare = await watchSchemas(state, copy, deps.backup.scratch.contextOf(id, signal));
  const fingerprint = await fingerprintOf(files.path);
  return ok(async () => {
    const isChanged = fingerprint !== (await fingerprintOf(files.path));
    const found = await compare(isChanged);
    // An image may name another user than the one before it.
    const old = change.incumbent && (await deps.programs.userOf(change.incumbent));
    const isOther = old !== undefined && (!old.ok || JSON.stringify(old.value) !== JSON.stringify(runs.value));
    return { ...found, isChanged, unshared: isOther ? 'the two versions run as different users' : found.unshared };
  });
}
