// The first step of a recovery on a new machine: restores the fleet's own backup, and plans each target's recovery.
import { existsSync } from 'node:fs';
import { mkdir, readFile, rm } from 'node:fs/promises';
import { basename, join } from 'node:path';
import type { FleetRecovery, MaintenanceOrders, NamedBucket, StoredBackup, TargetRecovery } from '@idunn/client';
import { type Binding, isFromGit, PROJECT_STORE, parseImageName, serverStoreOf } from '@idunn/config';
import { discardFetched, isUnchangedSince } from '@idunn/host';
import { type Outcome, ok, type RecordStore, type Refusal, refusal, refused, replaceFile } from '@idunn/kernel';
import { removeTree } from '@idunn/kernel/ownership';
import { CLAIM_FILE } from '@idunn/stores';
import { RECORDS } from '../../core/context.ts';
import { backupOfServer, serverOfStore, storesIn, storesInReach } from '../../core/fleet/apps.ts';
import { type FleetReading, openFleet } from '../../core/fleet/fleet-source.ts';
import { listRecords } from '../../core/records.ts';
import { builtLast } from '../../deploy/verify/dossier.ts';
import { MACHINE } from '../../hosts/machine.ts';
import { metadataOf } from '../../hosts/region/settings.ts';
import { fetchPlacesOf } from '../../projects/fetch-places.ts';
import { restoreFleet } from '../backups/fleet-restore.ts';
import { OffsiteBucket } from '../offsite/bucket.ts';
import { chooseSource } from '../offsite/layout.ts';
import { backupToRestore } from '../offsite/possible-loss.ts';
import { fetchStored } from '../offsite/restic/fetch.ts';
import { resticHome } from '../offsite/restic/open.ts';
import { bundleOf, localOrigin } from '../offsite/settings.ts';
import type { MaintenanceContext } from './context.ts';

/** A recovery's working directory. It has the plan and the current backup, and stays until every target is back. */
export const workOf = ({ directory }: MaintenanceContext, service?: string): string =>
  join(directory, service === undefined ? '.offsite-restore' : `.offsite-restore-${service}`);

const decryptedBackupPath = (context: MaintenanceContext): string => join(workOf(context), 'backup.tar.gz');

type Ask = MaintenanceOrders['recover']['ask'];
export type Served = Record<string, { readonly commit: string; readonly ref?: string; readonly wasUp: boolean }>;

/** The facts saved by a recovery's first run. Each run rereads the bindings, which an operator may have fixed. */
interface SavedRecovery extends Omit<FleetRecovery, 'targets'> {
  readonly served: Served;
  readonly backups: readonly StoredBackup[];
}

export async function recoverFleet(context: MaintenanceContext, ask: Ask): Promise<Outcome<FleetRecovery>> {
  const begun = await beginOrResume(context, ask);
  if (!begun.ok) return begun;
  const opened = await openFleet(context.directory, context.account);
  if (!opened.ok) return opened;
  const { source, restored, served, backups } = begun.value;
  const { last } = opened.value;
  const targets = last.targets.map((target) => recoveryOf(target, last, served, without(ask.skip, backups)));
  return ok({ source, restored, targets });
}

export const without = (skip: readonly string[], backups: readonly StoredBackup[]): StoredBackup[] =>
  backups.filter(({ name }) => !skip.includes(name));

async function beginOrResume(
  context: MaintenanceContext,
  { bucket: namedBucket, keys, source, skip, confirm }: Ask,
): Promise<Outcome<SavedRecovery>> {
  const planFile = join(workOf(context), 'plan.json');
  if (existsSync(planFile) && (await hasRecords(context))) {
    const begun = JSON.parse(await readFile(planFile, 'utf8')) as SavedRecovery;
    if (source === null || `${begun.source}/`.startsWith(`${source}/`)) return ok(begun);
  }

  const chosen = await withBucket(context, namedBucket, async (bucket) => {
    const stored = await bucket.list();
    return stored.ok ? chooseSource(without(skip, stored.value), source) : stored;
  });
  if (!chosen.ok) return chosen;
  const { fleet, backups } = chosen.value;
  const file = await fetchForRecovery(context, { bucket: namedBucket, keys, backup: fleet });
  if (!file.ok) return file;
  await using cleanup = new AsyncDisposableStack();
  cleanup.defer(() => rm(file.value));

  const served: Served = {};
  const restored = await restoreFleet(context, { file: file.value, confirm, reason: null }, (store) =>
    readServed(store, served),
  );
  if (!restored.ok) return offeringOlder(restored.refusal, fleet);
  const plan = { source: chosen.value.source, restored: restored.value, served, backups };
  const written = await replaceFile(planFile, JSON.stringify(plan));
  return written.kind === 'durable' ? ok(plan) : refused(refusal('files-unusable', `${planFile}: ${written.because}`));
}

function offeringOlder(why: Refusal, { name }: StoredBackup): Outcome<never> {
  const older = `add --skip ${name} to take the backup before it.`;
  if (why.code === 'offsite-key-unusable')
    return refused({ ...why, remedy: `${why.remedy} For an older key, ${older}` });
  const mayBeDamaged = /^(?:offsite-failed|backup-(?:damaged|unreadable|foreign))$/.test(why.code);
  return refused(mayBeDamaged ? { ...why, remedy: `Run the command again. If it fails again, ${older}` } : why);
}

export async function fetchForRecovery(
  context: MaintenanceContext,
  { bucket: namedBucket, keys, backup, service, isForThisMachine }: MaintenanceOrders['fetchForRecovery']['ask'],
): Promise<Outcome<string>> {
  await mkdir(workOf(context, service), { recursive: true, mode: 0o700 });
  const file = service === undefined ? decryptedBackupPath(context) : join(workOf(context, service), backup.name);
  // Reuse an existing file. A download gets this name only once it is complete, and the daemon may still be reading it
  // for an earlier run.
  if (service !== undefined && existsSync(file)) return ok(file);
  await rm(file, { force: true });
  const place = isForThisMachine && backup.snapshot ? (await fetchPlaces(context)).get(backup.subject) : undefined;
  const tree = place && join(place, basename(backup.name, '.tar.gz'));
  if (tree && existsSync(join(tree, PROJECT_STORE.path))) return ok(tree);
  if (place) await discardFetched(place).then(() => mkdir(place, { mode: 0o700 }));
  const order = { backup, keys, file, tree, home: resticHome(workOf(context, service)) };
  const fetched = await withBucket(context, namedBucket, (bucket) => fetchStored(context, bucket, order));
  return fetched.ok ? fetched : offeringOlder(fetched.refusal, backup);
}

async function fetchPlaces({ directory, account }: MaintenanceContext): Promise<ReadonlyMap<string, string>> {
  const opened = await openFleet(directory, account);
  return opened.ok ? fetchPlacesOf(opened.value.last.fleet) : new Map();
}

export async function endRecovery(
  context: MaintenanceContext,
  { isDone }: MaintenanceOrders['endRecovery']['ask'],
): Promise<Outcome<null>> {
  await (isDone ? removeTree(workOf(context)) : rm(decryptedBackupPath(context), { force: true }));
  for (const place of (await fetchPlaces(context)).values()) await discardFetched(place);
  return ok(null);
}

async function hasRecords({ directory, account }: MaintenanceContext): Promise<boolean> {
  const opened = await openFleet(directory, account);
  return opened.ok && existsSync(join(opened.value.last.fleet.directories.state, RECORDS));
}

export const withBucket = <T>(
  context: MaintenanceContext,
  named: NamedBucket,
  work: (bucket: OffsiteBucket) => Promise<Outcome<T>>,
): Promise<Outcome<T>> => OffsiteBucket.use({ ...named, ...metadataOf({ machine: context }) }, work);

export async function readServed(store: RecordStore, served: Served): Promise<void> {
  for (const { target, down } of await listRecords(store, 'target', null)) {
    const last = await builtLast(store, target);
    const source = last?.plan.source;
    if (source !== undefined) served[target] = { commit: source.commit, ref: source.ref, wasUp: down === undefined };
  }
}

/**
 * Whether the binding lets a recovery ask for the exact version that served. For an image, only that digest is known to
 * fit the data: the tag may have moved since, or name a version that was refused or rolled back.
 */
function mayChoose(source: Binding['source'], servedRef: string): boolean {
  if (source.image === undefined) return source.selection === 'ref-head' && isFromGit(source);
  const imageName = parseImageName(source.image);
  return imageName?.digest === null && imageName.repository === parseImageName(servedRef)?.repository;
}

function stateAt(root: string, backup: StoredBackup | null): TargetRecovery['state'] {
  const isClaimed = existsSync(join(root, CLAIM_FILE));
  const isOutdated = isClaimed && backup !== null && isUnchangedSince(root, backup);
  return { root, isClaimed, ...(isOutdated && { isOutdated }), backup };
}

export function recoveryOf(
  target: string,
  { fleet, faults }: FleetReading,
  served: Served,
  backups: readonly StoredBackup[],
): TargetRecovery {
  const binding = fleet.bindings.get(target)?.binding;
  const fault = faults.find(({ file }) => file.endsWith(`/bindings/${target}.toml`));
  const { commit = null, ref = '', wasUp = false } = served[target] ?? {};
  const kind = backupOfServer(binding);
  // A database server without stores is not treated as a server here, because no backup would fill it. If it started
  // empty, its apps would start too (I15).
  const server = kind === 'store' && storesIn(fleet, target).length === 0 ? null : kind;
  const databaseIn = serverOfStore(binding);
  const backup = backupToRestore(fleet, target, backups);
  const root = binding?.state?.root;
  const origin = binding === undefined ? null : localOrigin(binding);
  const bundle = bundleOf(fleet.directories.state, target);
  return {
    target,
    fault: binding === undefined && fault !== undefined ? `${fault.file}:${fault.line}: ${fault.message}` : null,
    wasUp,
    commit: binding !== undefined && mayChoose(binding.source, ref) ? commit : null,
    machine: binding === undefined || binding.node === MACHINE ? null : binding.node,
    isInRegion: binding?.region !== undefined,
    ...(serverStoreOf(binding?.state) && { hasDatabase: true }),
    ...(server && { server }),
    ...(databaseIn && { databaseIn }),
    ...(binding && kind === null && { needsDataOf: storesInReach(fleet, binding) }),
    state: root === undefined ? null : stateAt(root, backup),
    repository: origin !== null && existsSync(bundle) ? { ...origin, bundle } : null,
  };
}
