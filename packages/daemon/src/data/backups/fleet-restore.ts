// Restores the fleet's own backup, and drops the records that may be out of date.

import { existsSync } from 'node:fs';
import { readFile } from 'node:fs/promises';
import { join } from 'node:path';
import { askedEntry, blankTarget, deleteRecords, keyOf, RECORD_KINDS, recordsOf, WHOLE_FLEET } from '@idunn/authority';
import type { FleetBackup, FleetRestore } from '@idunn/client';
import { type Fleet, machineOfFiles, parseFleet, resolveDirectories } from '@idunn/config';
import {
  lockStore,
  type Mutation,
  type Outcome,
  ok,
  type RecordKind,
  type RecordStore,
  type RecordValue,
  refusal,
  refused,
  StoreFault,
} from '@idunn/kernel';
import { REGION_RECORD_KINDS } from '@idunn/region/records';
import { releaseDirectory } from '@idunn/release';
import { PAGE_KINDS, RESTORED_PAGE_KINDS } from '../../access/page/record.ts';
import { ALL_KINDS, makeDirectories, OBSERVER_TARGET, RECORDS } from '../../core/context.ts';
import { openFleet } from '../../core/fleet/fleet-source.ts';
import { listRecords } from '../../core/records.ts';
import { admittedDossier, servedLast } from '../../deploy/verify/dossier.ts';
import { MACHINE } from '../../hosts/machine.ts';
import { pathsIn } from '../records-tool/content.ts';
import { type MaintenanceContext, scratchIn, withCopy } from '../records-tool/context.ts';
import { addMissing, exchange, hasRecordsOrKeys } from '../records-tool/place.ts';
import { unpackFleet } from '../records-tool/unpack.ts';
import { adoptServedSecrets, secretsInBackup } from './served-secrets.ts';

interface RestoreOrder {
  readonly file: string;
  /** The fleet's id, as consent to replace existing records or keys. */
  readonly confirm: string | null;
  readonly reason: string | null;
}

/** Puts a fleet's backup in place, and starts nothing. It can be repeated after an interruption. */
export async function restoreFleet(
  context: MaintenanceContext,
  { file, confirm, reason }: RestoreOrder,
  /** Reads the backup's records, before those of the old machine's deployments are dropped. */
  inspect?: (store: RecordStore) => Promise<void>,
): Promise<Outcome<FleetRestore>> {
  const { directory } = context;
  await using scratch = await scratchIn(directory);
  const [configuration, unpackedState] = [join(scratch.path, 'all/configuration'), join(scratch.path, 'all/idunn')];
  const backup = await unpackFleet(context, file, join(scratch.path, 'all'));
  if (!backup.ok) return backup;

  // Prefer an existing fleet.toml, because it names this machine's directories.
  const fleetFile = join(existsSync(join(directory, 'fleet.toml')) ? directory : configuration, 'fleet.toml');
  const parsed = parseFleet(await readFile(fleetFile), join(directory, 'fleet.toml'));
  if (!parsed.ok) return parsed;
  const { id } = parsed.value.fleet;
  if (id !== backup.value.fleet) {
    const why = `${file} is a backup of the fleet ${backup.value.fleet}, and ${directory} holds the fleet ${id}.`;
    return refused(refusal('fleet-exists', why));
  }

  const directories = resolveDirectories(directory, parsed.value.fleet, context.account);
  const { state } = directories;
  // Services that run as other users must be able to traverse the new directories.
  const umask = process.umask(0o022);
  const made = await makeDirectories(directories, context.user.uid).finally(() => process.umask(umask));
  if (!made.ok) return made;
  using locks = new DisposableStack();
  locks.use(lockStore(join(state, RECORDS)));
  if (confirm !== id && hasRecordsOrKeys(state)) {
    const remedy = `To put them aside and go back to the backup, add --confirm ${id}.`;
    return refused(refusal('fleet-exists', `${state} holds records or keys of the fleet ${id}.`, { remedy }));
  }

  const resuming = await withCopy(context, join(unpackedState, RECORDS), async (store): Promise<Outcome<boolean>> => {
    const hasReleasesHere = await hasRelease(store, directories.releases);
    const unclaimed = hasReleasesHere ? (await joinedSince(context, store)).join(', ') : '';
    if (unclaimed !== '') {
      const why = `${file} would start ${unclaimed} without a claim: it is from before [region] was deployed.`;
      const remedy = `Name a later backup. If no other machine runs ${unclaimed}, delete [region] from the binding.`;
      return refused(refusal('fleet-exists', why, { remedy }));
    }

    await inspect?.(store);
    const people = await restoredPeople(store);
    if (!hasReleasesHere) {
      const secrets = secretsInBackup(store, unpackedState, context.clock);
      for (const { target } of await listRecords(store, 'target', null)) {
        const adopted = await adoptServedSecrets(secrets, secrets, target, operatorOf(context));
        if (!adopted.ok) return adopted;
      }
      await forgetDeployments(store);
    }
    // A claim may have been released since the backup. Only the bucket can say.
    await forget(store, REGION_RECORD_KINDS);
    await forget(store, PAGE_KINDS);
    for (const mutation of people) await put(store, mutation);
    // A batch may have run since, or have been cancelled. Data may have been migrated or restored since.
    await forget(
      store,
      RECORD_KINDS.filter(({ kind }) => kind === 'batch' || kind === 'data-version'),
    );
    await recordRestore(context, store, backup.value, reason);
    return ok(hasReleasesHere);
  });
  if (!resuming.ok) return resuming;

  const resumes = resuming.value;
  const kept = await addMissing(configuration, directory);
  const replaced = await exchange(unpackedState, state, { resumes, nowMs: context.clock.wallMs() });
  const opened = await openFleet(directory, context.account);
  if (!opened.ok) return opened;
  const targets = opened.value.last.targets.map((target) => describeNeeds(opened.value.last.fleet, target));
  return ok({ schema: 'idunn.fleet-restore/v1', backup: backup.value, directory, resumes, kept, replaced, targets });
}

/** The writes that bring the dashboard's people back, without a way to log in. */
async function restoredPeople(store: RecordStore): Promise<readonly Mutation[]> {
  const mutations: Mutation[] = [];
  for (const [kind, fields] of RESTORED_PAGE_KINDS) {
    for (const { key, value } of await recordsOf(store, kind, null)) {
      mutations.push({ key, expect: 'absent', next: { ...value, ...fields } });
    }
  }
  return mutations;
}

/** The region's services that the restored records would start here, in addition to their home (R1). */
async function joinedSince({ directory, account }: MaintenanceContext, store: RecordStore): Promise<readonly string[]> {
  const here = existsSync(join(directory, 'fleet.toml')) ? await openFleet(directory, account) : null;
  const joined: string[] = [];
  for (const [target, { binding }] of here?.ok ? here.value.last.fleet.bindings : []) {
    const admitted = binding.region === undefined ? null : await admittedDossier(store, target);
    if (admitted !== null && admitted.plan.region === undefined) joined.push(target);
  }
  return joined;
}

const hasRelease = async (store: RecordStore, releases: string): Promise<boolean> =>
  (await listRecords(store, 'incarnation', null)).some(({ release }) =>
    existsSync(join(releaseDirectory(releases, release.release), 'release.json')),
  );

/**
 * Deletes the records of processes and releases, which describe the old machine. Nothing then starts until an operator
 * deploys, who can first check that the old machine has stopped (I1). Each service keeps the identity of its state, so
 * that it does not start on an empty one (I15).
 */
async function forgetDeployments(store: RecordStore): Promise<void> {
  const mutations: Mutation[] = [];
  for (const { target, machine, state } of await listRecords(store, 'target', null)) {
    if (target === OBSERVER_TARGET) continue;
    const plan = (await servedLast(store, target))?.plan;
    // A region brings the data of its services itself.
    if (plan?.region !== undefined || (state === undefined && !plan?.state)) continue;
    // A record from an earlier version of Idunn has no state id. An empty `state` then requires the owner claim.
    const next = { ...blankTarget(target, machine), state: state?.id ? { id: state.id } : {} };
    mutations.push({ key: keyOf('target', target), expect: 'absent', next: next as unknown as RecordValue });
  }
  await forget(
    store,
    // Keep the build records, so that a revoked build stays revoked.
    ALL_KINDS.filter(
      (entry) => entry.kind !== 'release' && (entry.space === 'journal' || RECORD_KINDS.includes(entry)),
    ),
  );
  for (const mutation of mutations) await put(store, mutation);
}

async function put(store: RecordStore, mutation: Mutation): Promise<void> {
  const { kind } = await store.commit({ mutations: [mutation], history: [] });
  if (kind !== 'committed') throw new StoreFault('store-write-failed', `the record of ${mutation.key.id}: ${kind}`);
}

async function forget(store: RecordStore, kinds: readonly RecordKind[]): Promise<void> {
  for (const kind of kinds) {
    await deleteRecords(
      store,
      (await recordsOf(store, kind, null)).map(({ key }) => key),
    );
  }
}

const operatorOf = ({ user }: MaintenanceContext) => ({ actor: `user:${user.name}`, tenant: 'local' });

async function recordRestore(
  context: MaintenanceContext,
  store: RecordStore,
  backup: FleetBackup,
  reason: string | null,
): Promise<void> {
  const by = { ...operatorOf(context), ...(reason === null ? {} : { reason }) };
  const body = { file: backup.file, digest: backup.digest, takenAt: backup.takenAt };
  const entry = askedEntry(by, { kind: 'fleet.restored', subject: WHOLE_FLEET, atMs: context.clock.wallMs(), body });
  const { kind } = await store.commit({ mutations: [], history: [entry] });
  if (kind !== 'committed') throw new StoreFault('store-write-failed', `the entry of the restore: ${kind}`);
}

function describeNeeds({ bindings }: Fleet, target: string): FleetRestore['targets'][number] {
  const binding = bindings.get(target)?.binding;
  if (binding && machineOfFiles(binding) !== MACHINE)
    return { target, machine: binding.node, stateRoot: null, missing: [] };
  const missing = pathsIn(binding).filter(({ path }) => !existsSync(path));
  return { target, stateRoot: binding?.state?.root ?? null, missing };
}
