import { isDeepStrictEqual } from 'node:util';
import { type Outcome, ok, refusal, refused } from '@idunn/kernel';
import { admittedOf } from '../../verify/dossier.ts';
import { readRegionKey, readRegionKeys } from '../key.ts';
import { type Carried, keepCarried, openBundle, readCarried, SECRETS_PREFIX, sealBundle } from './carried.ts';
import { placeCertificates } from './certificates.ts';
import { claimOf, isHome, ownName, type PackagesOptions, required, unreachable } from './context.ts';
import { gatherBundle } from './gather.ts';
import type { HeldPackage } from './inventory.ts';
import { takeNewKey } from './rekey.ts';

/** The bucket's bundle of a service, as far as this machine can open it. `null`: there is none. */
type Found = (Pick<Carried, 'sealed' | 'version'> & { readonly bundle: Carried['bundle'] | null }) | null;

async function find(options: PackagesOptions, service: string): Promise<Outcome<Found>> {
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

/** Keeps a bundle of another machine, unless it is the late write of an earlier home. */
async function accept(options: PackagesOptions, service: string, found: Found): Promise<void> {
  const { directories, machine } = options.context;
  const known = await readCarried(directories.state, service);
  if (found === null || found.bundle === null || found.sealed === known?.sealed) return;
  const { bundle } = found;
  const ownStamp = isHome(options, service) ? claimOf(options, service)?.stamp : undefined;
  if (bundle.stamp < (known?.bundle.stamp ?? 0) || bundle.stamp === ownStamp) return;
  // A write of this machine whose answer was lost brings nothing new. After it was set up anew, it does.
  if (known !== null && bundle.by === ownName(options)) return;
  const carried = { ...found, bundle, receivedMs: machine.clock.wallMs(), isImported: false };
  await placeCertificates(options, service, carried);
  await keepCarried(directories.state, service, carried);
}

const unopened = (service: string): Outcome<never> =>
  refused(refusal('region-key-unusable', `The secrets of ${service} are sealed with a key that this machine lacks.`));

/** Takes in what the home of a service has sealed. */
export async function receiveSecrets(options: PackagesOptions, service: string): Promise<Outcome<'received'>> {
  const found = await find(options, service);
  if (!found.ok) return found;
  if (found.value?.bundle === null) return unopened(service);
  await accept(options, service, found.value);
  return ok('received');
}

/** Puts the stored secrets that came into this machine's store, once: what is set here afterwards stays. */
export async function importSecrets({ context }: PackagesOptions, service: string): Promise<Outcome<'imported'>> {
  const carried = await readCarried(context.directories.state, service);
  if (carried === null || carried.isImported) return ok('imported');
  const { secrets, by } = carried.bundle;
  const values = secrets.flatMap(({ name, value, isStored }) =>
    isStored ? { name, bytes: Buffer.from(value, 'base64') } : [],
  );
  const requester = { actor: 'region', tenant: 'local', reason: `came from ${by}` };
  const set = values.length === 0 ? ok([]) : await context.secrets.set(service, values, requester);
  if (!set.ok) return set;
  await keepCarried(context.directories.state, service, { ...carried, isImported: true });
  return ok('imported');
}

/** Seals a service's secrets and certificates into the bucket, unless they are there. `next`: a package to come. */
export async function publishSecrets(
  options: PackagesOptions,
  service: string,
  next: HeldPackage | null,
): Promise<Outcome<'published'>> {
  const { state } = options.context.directories;
  const claim = claimOf(options, service);
  const isClaimed = claim !== undefined && claim.wanted !== 'removed';
  // The claim will refuse this machine, and the home's secrets must stay.
  if (isClaimed && !isHome(options, service)) return ok('published');
  const found = await find(options, service);
  if (!found.ok) return found;
  const key = await readRegionKey(state);
  if (!key.ok) return key;
  const stamp = claim?.stamp ?? 1;
  const there = found.value;
  if ((there?.bundle?.stamp ?? 0) > stamp) return ok('published');
  // Only a machine that runs the service has all that such a bundle may hold.
  if (there?.bundle === null && next === null && (await admittedOf(options.context.store, service)) === null) {
    return unopened(service);
  }
  // Otherwise a bundle is what is left of a removed service, or of a first deployment that came to nothing.
  if (isClaimed) await accept(options, service, there);
  const imported = await importSecrets(options, service);
  if (!imported.ok) return imported;
  const known = await readCarried(state, service);
  const bundle = { stamp, by: ownName(options), ...(await gatherBundle(options, service, known, next)) };
  const keep = (sealed: string, version: string): Promise<void> =>
    keepCarried(state, service, { sealed, version, receivedMs: known?.receivedMs ?? null, isImported: true });
  if (there !== null && isDeepStrictEqual(openBundle([key.value], service, there.sealed), bundle)) {
    await keep(there.sealed, there.version);
    return ok('published');
  }
  const sealed = sealBundle(key.value, service, bundle);
  const condition = there === null ? ({ absent: true } as const) : { version: there.version };
  const put = await options.bucket.put(SECRETS_PREFIX + service, Buffer.from(sealed), condition);
  if (put.kind !== 'written') {
    const because = put.kind === 'unknown' ? put.because : 'they were replaced meanwhile';
    return unreachable(`The secrets of ${service} were not stored`, because);
  }
  await keep(sealed, put.version);
  return ok('published');
}

/** Whether the bucket's bundle, by its `version`, is what this home would publish now. It asks only the disk. */
export async function isPublished(options: PackagesOptions, service: string, version: string | null): Promise<boolean> {
  const { state } = options.context.directories;
  const known = await readCarried(state, service);
  if (known === null || known.version !== version || !known.isImported) return false;
  const now = {
    stamp: claimOf(options, service)?.stamp,
    by: ownName(options),
    ...(await gatherBundle(options, service, known, null)),
  };
  return isDeepStrictEqual(openBundle((await readRegionKeys(state)).slice(0, 1), service, known.sealed), now);
}
