import { join } from 'node:path';
import { askedEntry, hasNoProcess, type Requester } from '@idunn/authority';
import type { RegionBackup } from '@idunn/client';
import { type Plan, type StateStore, traitsOf } from '@idunn/config';
import type { HostRegion } from '@idunn/host';
import { type Digest, type Outcome, ok, refusal, refused } from '@idunn/kernel';
import type { BlobBucket } from '@idunn/region';
import { fetchBlocksAt } from '@idunn/replication/block-copies';
import type { CopiesDriver } from '@idunn/replication/copies';
import { type FetchedFiles, fetchFilesAt } from '@idunn/replication/file-copies';
import { openManifest, PACKAGE_KEYS, readRegionKeys, required } from '@idunn/replication/packages';
import { fileNameOf } from '@idunn/stores';
import type { DaemonContext } from '../../core/context.ts';
import { servedLast } from '../../deploy/verify/dossier.ts';
import { backupSettings } from './settings.ts';

export interface MomentDeps {
  readonly context: DaemonContext;
  readonly host: Pick<HostRegion, 'assembleBackup' | 'containers'>;
  readonly bucket: BlobBucket;
  readonly copies: Pick<CopiesDriver, 'restoreAt'>;
}

/** Writes the bucket's copy of a service, as of a moment, into a backup file, for an ordinary restore. */
export async function backUpMoment(
  { context, host, bucket, copies }: MomentDeps,
  { service, atMs }: { readonly service: string; readonly atMs: number },
  by: Requester,
  signal: AbortSignal,
): Promise<Outcome<RegionBackup>> {
  const { clock, ids, timers } = context.machine;
  const takenAt = new Date(atMs).toISOString();
  if (atMs > clock.wallMs()) {
    const remedy = 'Name a time in the past. One without a zone is read in the zone of this terminal.';
    return refused(refusal('request-invalid', `${takenAt} has not come yet.`, { remedy }));
  }
  const plan = (await servedLast(context.store, service))?.plan;
  if (plan?.region === undefined || plan.state === null) {
    const remedy = `Restore it from a backup: idunn restore ${service} --from FILE`;
    return refused(refusal('copy-missing', `No state of ${service} is copied to the region’s bucket.`, { remedy }));
  }
  const { storeIn, isServer } = plan.region;
  if (storeIn !== undefined || isServer === true) {
    const reason = `The bucket’s copy of ${storeIn ?? service} is for a failover, and gives no backup of a moment.`;
    const remedy = `Restore a backup: idunn backup ${storeIn === undefined ? 'APP' : service} --list`;
    return refused(refusal('copy-missing', reason, { remedy }));
  }
  if (traitsOf(plan.state).hasServer) {
    const remedy = `Use the server’s own recovery, or a backup: idunn backup ${service} --list`;
    return refused(refusal('copy-missing', `The region’s bucket has no copy of ${service}’s database.`, { remedy }));
  }
  const [running, state] = [plan, plan.state];
  const stores: RegionBackup['stores'] = [];
  const files: FetchedFiles[] = [];
  /** The package whose program wrote the databases then. */
  let writer: Digest | null = null;

  const { hasPlainCopy } = traitsOf(state);
  const regionKeys = () => readRegionKeys(context.directories.state);

  function fetchStore({ id, kind, path }: StateStore, work: string, file: string) {
    if (hasPlainCopy) return fetchBlocksAt({ bucket, timers, regionKeys }, { service, id, atMs, work }, signal);
    if (kind === 'files') return fetchFilesAt(bucket, { service, id, path, atMs, work }, signal);
    return copies.restoreAt(service, { store: id, atMs, file });
  }

  async function fetch(store: StateStore, work: string): Promise<Outcome<string>> {
    const file = join(work, 'database');
    const fetched = await fetchStore(store, work, file);
    if (!fetched.ok) {
      const remedy = `Name a later time, or restore a backup: idunn backup ${service} --list`;
      return fetched.refusal.code === 'copy-missing' ? refused({ ...fetched.refusal, remedy }) : fetched;
    }
    stores.push({ id: store.id, storedAt: new Date(fetched.value.storedMs).toISOString() });
    if ('flaws' in fetched.value) files.push(fetched.value);
    else writer ??= fetched.value.release;
    return ok('path' in fetched.value ? fetched.value.path : file);
  }

  const about = { fleet: plan.fleet, target: service, kind: 'manual', takenAt, actor: by.actor } as const;
  async function facts() {
    const then = writer === null ? ok(null) : await planOf(bucket, service, writer);
    if (!then.ok) return then;
    const { source, state: written } = then.value ?? running;
    const flaws = files.flatMap((one) => one.flaws);
    const doubt = files.some(({ hasServer }) => hasServer) ? ({ unverified: true } as const) : {};
    const content = { stateId: state.stateId, stores: [...state.stores], flaws, ...doubt, epoch: 0 };
    const schema = 'idunn.backup-manifest/v1' as const;
    const origin = { reason: 'from the region’s bucket', revision: source.commit };
    return ok({ schema, ...about, ...origin, ...content, stateSchema: (written ?? state).schema });
  }

  const binding = context.fleet.last.fleet.bindings.get(service)?.binding;
  const { location } = backupSettings(service, binding);
  const name = fileNameOf(about).replace('_manual.', '_bucket.');
  const request = { ...location, id: ids.fresh('backup'), fetch, facts };
  const made = await (hasPlainCopy
    ? host.containers.assembleBackup({ ...request, state }, signal)
    : host.assembleBackup({ ...request, stores: state.stores, name }, signal));
  if (!made.ok) return made;
  const { file, bytes, manifest } = made.value;
  const taken = {
    kind: 'backup.taken',
    subject: service,
    atMs: clock.wallMs(),
    body: { file, bytes, digest: manifest.digest },
  };
  await context.store.commit({ mutations: [], history: [askedEntry(by, taken)] });
  return ok({ schema: 'idunn.region-backup/v1', service, at: takenAt, file, bytes, stores });
}

/** The package's plan. It names the data's schema, so that no incompatible build is started on the data. */
async function planOf(bucket: BlobBucket, service: string, release: Digest): Promise<Outcome<Plan>> {
  const key = PACKAGE_KEYS.manifest(service, release);
  const object = required(key, await bucket.get(key));
  const manifest = object.ok ? openManifest(Buffer.from(object.value.bytes).toString(), service, release) : object;
  if (!manifest.ok) return manifest;
  const { plan } = manifest.value;
  return plan.launch ? ok(plan) : refused(hasNoProcess(service, 'idunn restore'));
}
