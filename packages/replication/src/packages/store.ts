import { type Digest, digestBytes, type Outcome, ok, refusal, refused } from '@idunn/kernel';
import type { SealedRef, StoredPackage } from '@idunn/region';
import { websitesIn } from './certificates.ts';
import { uploadCommit } from './commits.ts';
import { claimOf, type PackagesOptions, unreachable } from './context.ts';
import { buildBucketOf } from './encrypted.ts';
import { filesOf, keepText, readText } from './files.ts';
import { checkPlanFitsFloor, checkSleepFitsFloor } from './floor.ts';
import { describeImages, uploadImages } from './images.ts';
import { changeInventory, type HeldPackage, readInventory, withBinding, withFirst } from './inventory.ts';
import { keptManifest, manifestIn, needsOf, PACKAGE_KEYS, signManifest } from './manifest.ts';
import { publishSecrets } from './secrets.ts';

/** Uploads a package. The inventory lists it only after its build, manifest and secrets are in the bucket. */
export async function storePackage(
  options: PackagesOptions,
  service: string,
  sealed: SealedRef,
): Promise<Outcome<StoredPackage>> {
  const { state } = options.context.directories;
  const { held } = await readInventory(state, service);
  const known = held.find(({ releases }) => releases.includes(sealed.release));
  const found = known === undefined ? await describe(options, service, sealed) : ok(known);
  if (!found.ok) return found;
  const one = found.value;
  // Upload an older package again, because a later home may have deleted it from the bucket.
  const isThere = known !== undefined && (known === held[0] || known.package === claimOf(options, service)?.release);
  if (!isThere) {
    const committed = await uploadCommit(options, one.plan);
    if (!committed.ok) return committed;
    const uploaded = await uploadPackage(options, service, one.package, sealed.release);
    if (!uploaded.ok) return uploaded;
    const published = await publishSecrets(options, service, one);
    if (!published.ok) return published;
  }
  if (one !== held[0]) await changeInventory(state, service, (inventory) => withFirst(inventory, one));
  const manifest = await keptManifest(state, service, one.package);
  return ok({ release: one.package, needs: needsOf(one.plan, manifest?.engineNeeds) });
}

/** Creates, signs and stores the manifest of a local release. */
async function describe(options: PackagesOptions, service: string, ref: SealedRef): Promise<Outcome<HeldPackage>> {
  const { context, records, drivers, floor } = options;
  const { directories, authority, machine } = context;
  const plan = await records.plan(ref.plan);
  const release = await (await drivers.mover()).record(ref.release);
  if (plan === null || release === null) {
    return refused(refusal('release-missing', `The release ${ref.release} of ${service} is not on this machine.`));
  }
  const fits = checkPlanFitsFloor(plan, floor?.());
  if (!fits.ok) return fits;
  const reading = await context.fleet.readFor(service);
  if (!reading.ok) return reading;
  const { fleet } = reading.value;
  const bound = fleet.bindings.get(service);
  if (bound?.binding.region === undefined) {
    const reason = `${service} runs as a service of the region, and has no binding with [region] any more.`;
    return refused(refusal('target-unknown', reason, { remedy: `Put the binding of ${service} back.` }));
  }
  const sleeps = checkSleepFitsFloor(bound.binding, floor?.());
  if (!sleeps.ok) return sleeps;
  const images = await describeImages(options, plan, ref.release);
  if (!images.ok) return images;
  const usesAcme = websitesIn(plan.route).some(({ tls }) => tls?.acme === true);
  const acme = usesAcme ? await records.acmeSettings() : undefined;
  const text = signManifest(
    {
      schema: 'idunn.package/v1',
      signer: authority.record.publicKey,
      architecture: process.arch,
      isRoot: machine.user.uid === 0,
      fleetRoot: fleet.root,
      plan,
      binding: bound.document.text,
      build: release.build,
      provenance: release.provenance,
      ...(acme && { acme }),
      ...images.value,
    },
    authority.signingKey,
  );
  await keepText(filesOf(directories.state, service).manifest(digestBytes(text)), text);
  await changeInventory(directories.state, service, (inventory) => withBinding(inventory, bound.digest));
  return ok({ package: digestBytes(text), plan, releases: [ref.release], isWhole: true });
}

/** Uploads what the bucket lacks of a package. The manifest comes last, so that none in the bucket lacks its build. */
export async function uploadPackage(
  options: PackagesOptions,
  service: string,
  release: Digest,
  sealed: Digest,
): Promise<Outcome<'stored'>> {
  const { context, drivers, bucket } = options;
  const file = filesOf(context.directories.state, service).manifest(release);
  const text = await readText(file);
  if (text === null) return refused(refusal('package-not-kept', `${file} is gone.`));
  const manifest = manifestIn(text);
  const { build, plan } = manifest;
  const images = await uploadImages(options, service, manifest);
  if (!images.ok) return images;
  if (plan.package !== undefined) {
    const packed = await (await drivers.mover()).packDocuments(plan.package.digest);
    if (!packed.ok) return packed;
    const stored = await bucket.upload(PACKAGE_KEYS.documents(service, release), ReadableStream.from([packed.value]));
    if (!stored.ok) return stored;
  }
  const [builds, key] = [buildBucketOf(options, plan), PACKAGE_KEYS.build(service, build)];
  const listed = await builds.list(key);
  if (listed.kind === 'unknown') return unreachable(`The package of ${service} was not stored`, listed.because);
  if (listed.kind === 'absent' || listed.value.length === 0) {
    const archive = await (await drivers.mover()).pack(sealed);
    const stored = archive.ok ? await builds.upload(key, archive.value) : archive;
    if (!stored.ok) return stored;
  }
  // The key is the digest of the bytes, so a refused write means that the same bytes are already there.
  const put = await bucket.put(PACKAGE_KEYS.manifest(service, release), Buffer.from(text), { absent: true });
  return put.kind === 'unknown' ? unreachable(`The package of ${service} was not stored`, put.because) : ok('stored');
}
