// The first step on a new machine: the fleet's own backup, and a plan for each target.
import { existsSync } from 'node:fs';
import { mkdir, readFile, rm } from 'node:fs/promises';
import { join } from 'node:path';
import type { FleetRecovery, MaintenanceOrders, NamedBucket, StoredBackup, TargetRecovery } from '@idunn/client';
import { parseCredentials } from '@idunn/drivers/s3';
import { type Outcome, ok, type RecordStore, refusal, refused, replaceFile } from '@idunn/kernel';
import { removeTree } from '@idunn/kernel/ownership';
import type { Binding } from '@idunn/release';
import { openFleet } from '../fleet/fleet-source.ts';
import { RECORDS } from '../ground.ts';
import { MACHINE } from '../machine.ts';
import { OffsiteBucket } from '../offsite/bucket.ts';
import { chooseSource } from '../offsite/layout.ts';
import { bundleOf, localOrigin } from '../offsite/settings.ts';
import { listRecords } from '../records.ts';
import { metadataOf } from '../region/site.ts';
import { builtLast } from '../verify/dossier.ts';
import { restoreFleet } from './restore.ts';
import type { Site } from './site.ts';

/** In the fleet's directory, until every target is back. It holds the plan, and the backup that is being restored. */
const workOf = ({ directory }: Site): string => join(directory, '.offsite-restore');

type Served = Map<string, { readonly commit: string; readonly wasUp: boolean }>;

export async function recoverFleet(
  site: Site,
  { bucket: named, keys, source, confirm }: MaintenanceOrders['recover']['ask'],
): Promise<Outcome<FleetRecovery>> {
  const planFile = join(workOf(site), 'plan.json');
  if (existsSync(planFile) && (await hasRecords(site))) {
    const begun = JSON.parse(await readFile(planFile, 'utf8')) as FleetRecovery;
    if (source === null || `${begun.source}/`.startsWith(`${source}/`)) return ok(begun);
  }
  const chosen = await withBucket(site, named, async (bucket) => {
    const stored = await bucket.list();
    return stored.ok ? chooseSource(stored.value, source) : stored;
  });
  if (!chosen.ok) return chosen;
  const file = await fetchForRecovery(site, { bucket: named, keys, backup: chosen.value.fleet });
  if (!file.ok) return file;
  const served: Served = new Map();
  const restored = await restoreFleet(site, { file: file.value, confirm, reason: null }, (store) =>
    readServed(store, served),
  );
  await rm(file.value);
  if (!restored.ok) return restored;
  const opened = await openFleet(site.directory, site.account);
  if (!opened.ok) return opened;
  const { fleet, targets: names } = opened.value.last;
  const targets = names.map((target) =>
    recoveryOf(target, fleet.bindings.get(target)?.binding, served, chosen.value.backups, fleet.directories.state),
  );
  const plan = { source: chosen.value.source, restored: restored.value, targets };
  const written = await replaceFile(planFile, JSON.stringify(plan));
  return written.kind === 'durable' ? ok(plan) : refused(refusal('files-unusable', `${planFile}: ${written.because}`));
}

export async function fetchForRecovery(
  site: Site,
  { bucket: named, keys, backup }: MaintenanceOrders['fetchForRecovery']['ask'],
): Promise<Outcome<string>> {
  await mkdir(workOf(site), { recursive: true, mode: 0o700 });
  const file = join(workOf(site), 'backup.tar.gz');
  await rm(file, { force: true });
  const fetched = await withBucket(site, named, (bucket) => bucket.download(backup, keys, file));
  return fetched.ok ? ok(file) : fetched;
}

export async function endRecovery(site: Site): Promise<Outcome<null>> {
  await removeTree(workOf(site));
  return ok(null);
}

async function hasRecords({ directory, account }: Site): Promise<boolean> {
  const opened = await openFleet(directory, account);
  return opened.ok && existsSync(join(opened.value.last.fleet.directories.state, RECORDS));
}

async function withBucket<T>(
  site: Site,
  { credentials: given, ...named }: NamedBucket,
  work: (bucket: OffsiteBucket) => Promise<Outcome<T>>,
): Promise<Outcome<T>> {
  const credentials = given === 'instance-role' ? ok(given) : parseCredentials(given.text, 'The bucket’s key');
  if (!credentials.ok) return credentials;
  return OffsiteBucket.use({ ...named, credentials: credentials.value, ...metadataOf({ machine: site }) }, work);
}

async function readServed(store: RecordStore, served: Served): Promise<void> {
  for (const { target, down } of await listRecords(store, 'target', null)) {
    const last = await builtLast(store, target);
    if (last !== null) served.set(target, { commit: last.plan.source.commit, wasUp: down === undefined });
  }
}

function recoveryOf(
  target: string,
  binding: Binding | undefined,
  served: Served,
  backups: readonly StoredBackup[],
  stateDirectory: string,
): TargetRecovery {
  const { commit = null, wasUp = false } = served.get(target) ?? {};
  const root = binding?.state?.root;
  const origin = binding === undefined ? null : localOrigin(binding);
  const bundle = bundleOf(stateDirectory, target);
  return {
    target,
    // Without its binding, nothing says whether it has data that must come first.
    wasUp: wasUp && binding !== undefined,
    commit: binding?.source.selection === 'ref-head' && binding.source.package === undefined ? commit : null,
    machine: binding === undefined || binding.node === MACHINE ? null : binding.node,
    isInRegion: binding?.region !== undefined,
    state: root === undefined ? null : { root, backup: backups.find(({ subject }) => subject === target) ?? null },
    repository: origin !== null && existsSync(bundle) ? { ...origin, bundle } : null,
  };
}
