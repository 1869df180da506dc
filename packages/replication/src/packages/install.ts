import { buffer } from 'node:stream/consumers';
import { type AnyPlan, hasOwnUser, isStaticPlan, type SealedRelease } from '@idunn/config';
import { type Digest, messageOf, type Outcome, ok, refusal, refused } from '@idunn/kernel';
import { rebasedPlan } from '@idunn/release';
import { makeAccounts } from './accounts.ts';
import { arrivingBinding, placeBinding } from './binding.ts';
import { downloadCommit } from './commits.ts';
import { isHome, type PackagesOptions, required, unreachable } from './context.ts';
import { buildBucketOf } from './encrypted.ts';
import { fetchManifest } from './fetch.ts';
import { makeStateRoot } from './files.ts';
import { checkEngine } from './images.ts';
import { changeInventory, type HeldPackage, readInventory, withFirst, withSecond } from './inventory.ts';
import { keptManifest, PACKAGE_KEYS, type PackageManifest } from './manifest.ts';
import type { LocalPackage } from './port.ts';

/** Makes a package runnable on this machine. Every step is repeatable, and `isWhole` is set in the inventory last. */
export async function installPackage(
  options: PackagesOptions,
  service: string,
  release: Digest,
): Promise<Outcome<LocalPackage>> {
  const { state } = options.context.directories;
  const { held } = await readInventory(state, service);
  const entry = held.find((item) => item.package === release);
  const mover = await options.drivers.mover();
  const installed = entry?.releases[0] === undefined ? null : await mover.record(entry.releases[0]);
  if (entry?.isWhole === true && installed !== null && (await mover.fits(entry.plan))) {
    if (entry !== held[0]) {
      // The home has gone back to earlier settings. The home keeps its own binding file. On other machines, a failed
      // update of that file does not block the start.
      const earlier = isHome(options, service) ? null : await keptManifest(state, service, release);
      if (earlier !== null) await placeBinding(options, earlier, 'if-unedited');
      await changeInventory(state, service, (inventory) => withFirst(inventory, entry));
    }
    return ok({ plan: entry.plan, release: installed });
  }

  const manifest = await fetchManifest(options, service, release);
  if (!manifest.ok) return manifest;
  const note = (item: HeldPackage): Promise<void> =>
    changeInventory(state, service, (inventory) => withFirst(inventory, item));
  const sealed = await sealHere(options, manifest.value, { package: release, releases: entry?.releases ?? [] }, note);
  if (!sealed.ok) return sealed;
  const placed = await placeBinding(options, manifest.value, entry?.isWhole === true ? 'if-missing' : 'if-unedited');
  if (!placed.ok) return placed;
  await prepareDeployments(options, manifest.value);
  await note(sealed.value.held);
  return ok(sealed.value.local);
}

/** Installs a package for a rollback. The live one stays first in the inventory, and keeps its binding. */
export async function installEarlier(
  options: PackagesOptions,
  service: string,
  release: Digest,
): Promise<Outcome<LocalPackage>> {
  const { state } = options.context.directories;
  const manifest = await fetchManifest(options, service, release);
  if (!manifest.ok) return manifest;
  const entry = (await readInventory(state, service)).held.find((item) => item.package === release);
  const note = (item: HeldPackage): Promise<void> =>
    changeInventory(state, service, (inventory) => withSecond(inventory, item));
  const sealed = await sealHere(options, manifest.value, { package: release, releases: entry?.releases ?? [] }, note);
  if (!sealed.ok) return sealed;
  await prepareDeployments(options, manifest.value);
  await note(sealed.value.held);
  return ok(sealed.value.local);
}

/**
 * Seals a package's build under this machine's plan. `note` adds the release to the inventory as unfinished. The caller
 * stores the returned `held` entry once its own steps are done.
 */
async function sealHere(
  options: PackagesOptions,
  manifest: PackageManifest,
  entry: Pick<HeldPackage, 'package' | 'releases'>,
  note: (intent: HeldPackage) => Promise<void>,
): Promise<Outcome<{ readonly local: LocalPackage; readonly held: HeldPackage }>> {
  const plan = await planHere(options, manifest);
  if (!plan.ok) return plan;
  const heldAs = (sealed: Digest, isWhole: boolean): HeldPackage => {
    const releases = [...new Set([sealed, ...entry.releases])];
    return { package: entry.package, plan: plan.value, releases, isWhole };
  };
  const [last] = entry.releases;
  const installed = last === undefined ? null : await (await options.drivers.mover()).record(last);
  const sealed = await seal(options, manifest, plan.value, installed, (digest) => note(heldAs(digest, false)));
  if (!sealed.ok) return sealed;
  const documents = await fetchDocuments(options, plan.value, entry.package, sealed.value.release);
  if (!documents.ok) return documents;
  return ok({ local: { plan: plan.value, release: sealed.value }, held: heldAs(sealed.value.release, true) });
}

/**
 * Fetches the commit and adopts the ACME settings, which only a later deployment needs. A failure is only logged,
 * because it must not stop a failover. The later deployment reports it.
 */
async function prepareDeployments(options: PackagesOptions, { plan, acme }: PackageManifest): Promise<void> {
  for (const outcome of [await downloadCommit(options, plan), acme && (await options.records.adoptAcme(acme))]) {
    if (outcome?.ok !== false) continue;
    const fields = { part: 'packages', service: plan.target, because: outcome.refusal.reason };
    options.context.log.error(fields, 'the service can run here, but cannot be deployed yet');
  }
}

/**
 * Fetches the documents of an OCI package, which the trust policy needs to check its build. They come from the bucket,
 * because a failover must not depend on the registry.
 */
async function fetchDocuments(
  { drivers, bucket }: PackagesOptions,
  { target, package: from }: AnyPlan,
  release: Digest,
  sealed: Digest,
): Promise<Outcome<unknown>> {
  if (from === undefined) return ok(null);
  const key = PACKAGE_KEYS.documents(target, release);
  const body = required(key, await bucket.download(key));
  if (!body.ok) return body;
  const packed = await buffer(body.value).then(ok, (error) => unreachable(`${key} was not read`, messageOf(error)));
  return packed.ok ? (await drivers.mover()).holdDocuments(from.digest, sealed, packed.value) : packed;
}

/** Plans for this machine, and runs every check that can refuse before the build is fetched (F1). */
async function planHere(options: PackagesOptions, manifest: PackageManifest): Promise<Outcome<AnyPlan>> {
  const { context, records, drivers } = options;
  const { target } = manifest.plan;
  const barred = whyForeign(manifest, context.machine.user.uid);
  if (barred !== null) return barred;
  const fits = await checkEngine(options, manifest);
  if (!fits.ok) return fits;
  const { fleet } = await context.fleet.read();
  const bound = await arrivingBinding(options, manifest);
  if (!bound.ok) return bound;
  const incomingPlan = {
    ...rebasedPlan(manifest.plan, manifest.fleetRoot, fleet.root),
    bindingDigest: bound.value.digest,
  };
  const accounts =
    context.machine.user.uid === 0 && !isStaticPlan(incomingPlan)
      ? await makeAccounts(incomingPlan, context.log)
      : ok('there');
  if (!accounts.ok) return accounts;
  const signer = await context.keyring.admit(target);
  if (!signer.ok) return signer;
  const plan = await (await drivers.mover()).relocate(incomingPlan, bound.value);
  if (!plan.ok || isStaticPlan(plan.value) || plan.value.state === null) return plan;
  // F20: if the service has been here before, do not create the state root. It may be on a disk that is not mounted.
  if (await records.hasTarget(target)) return plan;
  const { root } = plan.value.state;
  return makeStateRoot(root).then(
    () => plan,
    (error: NodeJS.ErrnoException) => {
      const remedy = `Create ${root} on this machine, and give it to ${context.machine.user.name}.`;
      return refused(
        refusal('package-unfit', `The state root of ${target} cannot be made: ${error.message}.`, { remedy }),
      );
    },
  );
}

function whyForeign({ plan, architecture, isRoot }: PackageManifest, uid: number): Outcome<never> | null {
  if (isStaticPlan(plan)) return null;
  if (architecture !== process.arch) {
    const reason = `${plan.target} was built on ${architecture}, and this machine is ${process.arch}.`;
    return refused(refusal('package-unfit', reason, { remedy: `Move it to a member that is ${architecture}.` }));
  }
  if (uid !== 0 || isRoot || hasOwnUser(plan.launch)) return null;
  const reason = `${plan.target} ran without privileges and names no user, so it would run as root on this machine.`;
  const remedy = 'Run the daemons of a region alike: all as root with workload.user in the binding, or none.';
  return refused(refusal('package-unfit', reason, { remedy }));
}

/**
 * Seals a package's build under `plan`. If this machine has the build under an outdated plan, that copy is used instead
 * of a download from the bucket.
 */
async function seal(
  options: PackagesOptions,
  { build, provenance }: PackageManifest,
  plan: AnyPlan,
  installed: SealedRelease | null,
  keep: (release: Digest) => Promise<void>,
): Promise<Outcome<SealedRelease>> {
  const [mover, bucket] = [await options.drivers.mover(), buildBucketOf(options, plan)];
  const key = PACKAGE_KEYS.build(plan.target, build);
  const localArchive = installed === null ? null : await mover.pack(installed.release);
  const archive = localArchive?.ok === true ? localArchive : required(key, await bucket.download(key));
  return archive.ok ? mover.seal(plan, { build, provenance, archive: archive.value }, keep) : archive;
}
