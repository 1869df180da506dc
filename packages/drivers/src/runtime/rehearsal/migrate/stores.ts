import { lstatSync } from 'node:fs';
import { realpath } from 'node:fs/promises';
import { dirname, join } from 'node:path';
import type { MigrationGrant } from '@idunn/authority';
import { DEFAULT_COPY_LIMIT_BYTES, hasOwnUser, type StateContract } from '@idunn/config';
import { type Outcome, ok } from '@idunn/kernel';
import type { CopyContext } from '@idunn/kernel/helper';
import { removeTree } from '@idunn/kernel/ownership';
import { isThere, SIDE_FILES } from '@idunn/kernel/state-files';
import {
  type CopyAnswer,
  carry,
  INCOMING,
  isRestoring,
  type RowCounts,
  replacedIn,
  runArchiver,
  runCopier,
  type SqliteLease,
  syncRemaining,
  whyImmovable,
} from '@idunn/stores';
import { stateOf } from '@idunn/stores/backups/restore';
import { takeBack } from '@idunn/system';
import type { RunsAs } from '@idunn/system/user/setpriv';
import type { MigrationDeps } from './deps.ts';

/** Why the state is not fenced; `null` if the lease has this epoch, and no holder unless `overlap` allows one. */
export async function whyNotFenced(
  lease: Pick<SqliteLease, 'read'>,
  state: StateContract,
  { epoch, overlap }: Pick<MigrationGrant, 'epoch' | 'overlap'>,
): Promise<string | null> {
  const rows = await lease.read(state);
  if (rows.kind !== 'seen') return rows.kind === 'absent' ? 'the lease row is gone' : rows.because;
  const mismatch = Object.values(rows.value).find(
    (row) => row.epoch !== epoch || (row.activation !== null && !overlap) || row.stateId !== state.stateId,
  );
  return mismatch === undefined
    ? null
    : `the lease names ${mismatch.activation ?? 'nobody'} under number ${mismatch.epoch}`;
}

interface MigratedStores {
  readonly epoch: number;
  readonly runs: RunsAs | null;
  /** The backup before the run had no warning. */
  readonly wasSound: boolean;
  /** The stores are a rehearsal's copy. They need no sync, and a large database is checked only after the real run. */
  readonly isCopy?: boolean;
}

/** Checks the stores after a migration. Returns what is broken, or else the databases' warnings. */
export async function checkStores(
  lease: SqliteLease,
  state: StateContract,
  migrated: MigratedStores,
  context: CopyContext,
): Promise<{ readonly broken: string } | { readonly warnings: readonly string[]; readonly rows?: RowCounts }> {
  const checked = await checkDatabases(state, migrated, context);
  const broken = 'because' in checked ? checked.because : await whyUnusable(lease, state, migrated);
  if (broken !== null) return { broken };
  const { warnings = [], rows } = checked.kind === 'copied' ? checked : {};
  return { warnings, ...(rows && { rows }) };
}

/** Checks the declared databases of a state that no program uses. */
export async function checkDatabases(
  { root, stores: allStores, lease }: StateContract,
  { runs, wasSound, isCopy }: Omit<MigratedStores, 'epoch'>,
  context: CopyContext,
): Promise<CopyAnswer> {
  const sizeOf = (path: string): number => lstatSync(join(root, path), { throwIfNoEntry: false })?.size ?? 0;
  const stores = allStores.filter(
    ({ kind, path }) => kind === 'sqlite' && !(isCopy && sizeOf(path) > DEFAULT_COPY_LIMIT_BYTES),
  );
  if (stores.length === 0) return { kind: 'copied', bytes: 0 };
  const checkOptions = {
    stores,
    carriesLease: lease !== 'file',
    wasSound,
    ...(isCopy && { countsRows: true }),
    ...(runs && { as: runs }),
  };
  return runCopier({ from: root, to: '', limitBytes: 0, checksOnly: true, ...checkOptions }, context);
}

/** Checks that the lease is unchanged, and syncs the stores. Returns the problem, or `null`. */
async function whyUnusable(
  lease: SqliteLease,
  state: StateContract,
  { epoch, isCopy }: MigratedStores,
): Promise<string | null> {
  const { root, stores } = state;
  const unfenced = await whyNotFenced(lease, state, { epoch });
  if (unfenced !== null) return unfenced;
  const usable = await lease.prepare(state);
  if (!usable.ok) return usable.refusal.reason.replace(/\.$/, '');
  if (isCopy) return null;
  const files = stores.flatMap(({ path }) => [dirname(path), path, ...SIDE_FILES.map((side) => `${path}${side}`)]);
  // One call for the whole file system is far quicker than one for each file of a directory.
  const hasFileStore = stores.some(({ kind }) => kind === 'files');
  await syncRemaining(hasFileStore ? ['-f'] : [], files.map((path) => join(root, path)).filter(isThere));
  return null;
}

/** Swaps the stores for empty ones, with the same renames as a restore. Returns the reason for a failure, or `null`. */
export async function setAside(
  { lease, backup: { scratch } }: MigrationDeps,
  grant: MigrationGrant,
  signal: AbortSignal,
): Promise<string | null> {
  const { id, plan, epoch, from: stateSchema } = grant;
  const state = stateOf(plan);
  const immovable = whyImmovable(state);
  if (immovable !== null) return immovable.reason;
  const claim = await lease.readClaim(state);
  if (claim.kind !== 'seen') return 'the owner claim cannot be read';

  const copy = join(await scratch.begin(id), 'state');
  try {
    const orders = { kind: 'rows', copy, state, row: { epoch, stateSchema } } as const;
    const written = await runArchiver(orders, scratch.contextOf(id, signal));
    if (!written.ok) return written.refusal.reason;
    if (hasOwnUser(plan.launch)) await takeBack(await realpath(state.root));
    await removeTree(join(state.root, INCOMING));
    await carry(copy, join(state.root, INCOMING), id);
  } finally {
    await scratch.end(id);
  }

  const exchanged = await lease.exchange(state, { id, claim: claim.value, over: null, keepsOld: true });
  return exchanged.ok ? null : exchanged.refusal.reason;
}

/** Finishes a swap that has begun. Returns where the old stores are, or `null` if they were not moved. */
export async function finishAside(lease: SqliteLease, { id, plan }: MigrationGrant): Promise<Outcome<string | null>> {
  const state = stateOf(plan);
  const finished = await lease.finishExchange(state, { id, keepsOld: true });
  if (!isRestoring(state)) await removeTree(join(state.root, INCOMING));
  return finished.ok ? ok(finished.value ? replacedIn(state, id) : null) : finished;
}
