// Exchanges a service's bundle of secrets through the bucket. The home publishes it, and other members import it.

import { isDeepStrictEqual } from 'node:util';
import { boundSecrets } from '@idunn/config';
import { type Outcome, ok, refusal, refused } from '@idunn/kernel';
import { FORMAT_2, secretsToDrop, storedNames } from '@idunn/region';
import { carriesSettings, lastManifest, noteSentSettings, placeBinding } from './binding.ts';
import {
  type Bundle,
  type Carried,
  keepCarried,
  openBundle,
  readCarried,
  SECRETS_PREFIX,
  sealBundle,
} from './carried.ts';
import { placeCertificates } from './certificates.ts';
import { claimOf, isHome, ownName, type PackagesOptions, required, unreachable } from './context.ts';
import { gatherBundle } from './gather.ts';
import type { HeldPackage } from './inventory.ts';
import { readRegionKey, readRegionKeys } from './region-key.ts';
import { takeNewKey } from './rekey.ts';

/**
 * A service's bundle in the bucket, or `null` if there is none. `bundle` is `null` if this machine cannot decrypt it.
 */
type Found = (Pick<Carried, 'sealed' | 'version'> & { readonly bundle: Carried['bundle'] | null }) | null;

async function fetchBundle(options: PackagesOptions, service: string): Promise<Outcome<Found>> {
  const key = SECRETS_PREFIX + service;
  const read = await options.bucket.get(key);
  if (read.kind === 'absent') return ok(null);
  const object = required(key, read);
  if (!object.ok) return object;
  const sealed = Buffer.from(object.value.bytes).toString();
  const open = async () => openBundle(await readRegionKeys(options.context.directories.state), service, sealed);
  const bundle = (await open()) ?? ((await takeNewKey(options)).ok ? await open() : null);
  return ok({ sealed, version: object.value.version, bundle });
}

/** Saves another machine's bundle locally, unless an earlier home wrote it late. */
async function accept(options: PackagesOptions, service: string, remote: Found): Promise<void> {
  const { directories, machine } = options.context;
  const local = await readCarried(directories.state, service);
  if (remote === null || remote.bundle === null || remote.sealed === local?.sealed) return;
  const { bundle } = remote;
  const ownStamp = isHome(options, service) ? claimOf(options, service)?.stamp : undefined;
  if (bundle.stamp < (local?.bundle.stamp ?? 0) || bundle.stamp === ownStamp) return;
  // Ignore this machine's own write whose reply was lost. After a reinstall, its own bundle is new to it and is
  // accepted.
  if (local !== null && bundle.by === ownName(options)) return;

  const carried = { ...remote, bundle, receivedMs: machine.clock.wallMs(), isImported: false };
  // Delete secrets only if the region's lowest format is at least 2. A home with format 1 sends only the secrets that
  // its binding names, so a secret that is missing from its bundle may still exist.
  if (local !== null && (options.floor?.() ?? 1) >= FORMAT_2) {
    await dropRemoved(options.context, service, bundle, storedNames(local.bundle));
  }
  await placeCertificates(options, service, carried);
  await keepCarried(directories.state, service, carried);
}

const IMPORTER = 'region';
const requesterOf = ({ by }: Bundle) => ({ actor: IMPORTER, tenant: 'local', reason: `came from ${by}` });

/** Removes the secrets that the home no longer has. `copies` names the local secrets that came from a home. */
async function dropRemoved(
  { fleet, secrets }: PackagesOptions['context'],
  service: string,
  bundle: Bundle,
  copies: readonly string[],
): Promise<void> {
  const binding = fleet.last.fleet.bindings.get(service)?.binding;
  // Delete nothing unless the binding is the region's, because an unrelated local service may have the same name.
  if (binding?.region === undefined) return;
  const bound = boundSecrets(binding).map(({ name }) => name);
  const dropped = secretsToDrop(bundle, copies, bound);
  for (const { name } of await secrets.list(service)) {
    if (dropped.has(name)) await secrets.remove(service, name, requesterOf(bundle));
  }
}

const undecryptable = (service: string): Outcome<never> =>
  refused(refusal('region-key-unusable', `The secrets of ${service} are sealed with a key that this machine lacks.`));

/** Fetches and stores the bundle that the service's home has sealed. */
export async function receiveSecrets(options: PackagesOptions, service: string): Promise<Outcome<'received'>> {
  const fetched = await fetchBundle(options, service);
  if (!fetched.ok) return fetched;
  if (fetched.value?.bundle === null) return undecryptable(service);
  await accept(options, service, fetched.value);
  return ok('received');
}

/**
 * Imports the received stored secrets into this machine's store. Runs once per bundle, so values set here afterwards
 * are kept.
 */
export async function importSecrets(options: PackagesOptions, service: string): Promise<Outcome<'imported'>> {
  const { context } = options;
  const carried = await readCarried(context.directories.state, service);
  if (carried === null || carried.isImported) return ok('imported');
  const values = carried.bundle.secrets.flatMap(({ name, value, isStored }) =>
    isStored ? { name, bytes: Buffer.from(value, 'base64') } : [],
  );
  const copies = (await context.secrets.list(service)).flatMap((one) => (one.changedBy === IMPORTER ? one.name : []));
  await dropRemoved(context, service, carried.bundle, copies);
  const set = values.length === 0 ? ok([]) : await context.secrets.set(service, values, requesterOf(carried.bundle));
  if (!set.ok) return set;
  // The binding gets the bundle's settings. A refusal must not stop a failover, and the next check reports it.
  const manifest = carriesSettings(carried.bundle) && (await lastManifest(options, service));
  if (manifest) await placeBinding(options, manifest, 'if-unedited');
  await keepCarried(context.directories.state, service, { ...carried, isImported: true });
  return ok('imported');
}

/**
 * Encrypts a service's secrets and certificates and uploads them, unless the bucket already has them. `next`: a package
 * about to be deployed.
 */
export async function publishSecrets(
  options: PackagesOptions,
  service: string,
  next: HeldPackage | null,
): Promise<Outcome<'published'>> {
  const { state } = options.context.directories;
  const claim = claimOf(options, service);
  const isClaimed = claim !== undefined && claim.wanted !== 'removed';
  // This machine is not the service's home, so it must not overwrite the home's secrets.
  if (isClaimed && !isHome(options, service)) return ok('published');

  const fetched = await fetchBundle(options, service);
  if (!fetched.ok) return fetched;
  const key = await readRegionKey(state);
  if (!key.ok) return key;
  const stamp = claim?.stamp ?? 1;
  const remote = fetched.value;
  if ((remote?.bundle?.stamp ?? 0) > stamp) return ok('published');
  // Only a machine that runs the service may replace a bundle that it cannot decrypt, because only it has all the
  // contents.
  if (remote?.bundle === null && next === null && (await options.records.admitted(service)) === null) {
    return undecryptable(service);
  }

  // Accept the bundle only under a claim. Without one, it is left from a removed service or a failed first deployment.
  if (isClaimed) await accept(options, service, remote);
  const imported = await importSecrets(options, service);
  if (!imported.ok) return imported;
  const known = await readCarried(state, service);
  const bundle = {
    stamp,
    by: ownName(options),
    ...(await gatherBundle(options, service, known, next, remote?.bundle)),
  };
  const keep = async (sealed: string, version: string): Promise<void> => {
    await keepCarried(state, service, { sealed, version, receivedMs: known?.receivedMs ?? null, isImported: true });
    if (carriesSettings(bundle)) await noteSentSettings(options, service);
  };
  if (remote !== null && isDeepStrictEqual(openBundle([key.value], service, remote.sealed), bundle)) {
    await keep(remote.sealed, remote.version);
    return ok('published');
  }

  const sealed = sealBundle(key.value, service, bundle);
  const condition = remote === null ? ({ absent: true } as const) : { version: remote.version };
  const put = await options.bucket.put(SECRETS_PREFIX + service, Buffer.from(sealed), condition);
  if (put.kind !== 'written') {
    const because = put.kind === 'unknown' ? put.because : 'they were replaced meanwhile';
    return unreachable(`The secrets of ${service} were not stored`, because);
  }
  await keep(sealed, put.version);
  return ok('published');
}

/**
 * True if the bucket's bundle, identified by `version`, equals what this home would publish now. Reads only the local
 * disk.
 */
export async function isPublished(options: PackagesOptions, service: string, version: string | null): Promise<boolean> {
  const { state } = options.context.directories;
  const local = await readCarried(state, service);
  if (local === null || local.version !== version || !local.isImported) return false;
  const current = {
    stamp: claimOf(options, service)?.stamp,
    by: ownName(options),
    ...(await gatherBundle(options, service, local, null)),
  };
  return isDeepStrictEqual(openBundle((await readRegionKeys(state)).slice(0, 1), service, local.sealed), current);
}
