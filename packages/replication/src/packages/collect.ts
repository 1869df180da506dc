import { join } from 'node:path';
import { type Outcome, ok } from '@idunn/kernel';
import { removeTree } from '@idunn/kernel/ownership';
import type { Listed } from '@idunn/region';
import { namesIfDirectory } from '@idunn/release';
import { isEdited } from './binding.ts';
import { SECRETS_PREFIX } from './carried.ts';
import { listPacks, packsOf } from './commits.ts';
import { claimOf, isHome, type PackagesOptions, required } from './context.ts';
import { buildBucketOf, carriesImages, keyName, parseKey } from './encrypted.ts';
import { fetchManifest } from './fetch.ts';
import { filesOf, hexOf, readText } from './files.ts';
import { blobsOf } from './images.ts';
import { changeInventory, type HeldPackage, PACKAGES_KEPT, readInventory } from './inventory.ts';
import { manifestIn, PACKAGE_KEYS } from './manifest.ts';
import { readRegionKey } from './region-key.ts';
import { liveVersions } from './versions.ts';

/**
 * Deletes packages that are not among the most recently used and whose release no rollback could need. The engine
 * collects a release that has run here, and its package is deleted afterwards.
 */
export async function collectPackages(
  options: PackagesOptions,
  service: string,
  keepCount = PACKAGES_KEPT,
): Promise<void> {
  const { state } = options.context.directories;
  const { held } = await readInventory(state, service);
  const claimed = keepCount === 0 ? undefined : claimOf(options, service)?.release;
  const old = held.slice(keepCount).filter((entry) => entry.package !== claimed);
  const collected: HeldPackage[] = [];
  if (old.length > 0) {
    const mover = await options.drivers.mover();
    const releasesRun = new Set(await options.records.releasesRun(service));
    for (const entry of old) {
      for (const release of entry.releases) if (!releasesRun.has(release)) await mover.discard(release);
      const records = await Promise.all(entry.releases.map((release) => mover.record(release)));
      if (records.every((record) => record === null)) collected.push(entry);
    }
  }

  const remaining = held.filter((entry) => !collected.includes(entry));
  if (collected.length > 0) await changeInventory(state, service, (inventory) => ({ ...inventory, held: remaining }));
  const { manifests } = filesOf(state, service);
  const needed = new Set(
    [claimed, ...remaining.map((entry) => entry.package)].flatMap((digest) => (digest ? hexOf(digest) : [])),
  );
  for (const name of await namesIfDirectory(manifests)) if (!needed.has(name)) await removeTree(join(manifests, name));
}

/**
 * On the home, deletes builds older than `keep` that neither the home nor the claim needs. Manifests stay until the
 * service is removed, because they are small and give the schema of old copies.
 */
export async function cleanBucket(options: PackagesOptions, service: string): Promise<Outcome<unknown>> {
  const { context, bucket } = options;
  const claim = claimOf(options, service);
  const keepMs = context.fleet.last.fleet.region?.keepMs;
  if (claim === undefined || keepMs === undefined || !isHome(options, service)) return ok(null);
  const { held } = await readInventory(context.directories.state, service);
  const isRemoved = claim.wanted === 'removed';
  const needed = new Set<string>();
  // Fetch the manifests of the live and the previous version, because the previous one may have run on another machine.
  const live = isRemoved ? [] : (await liveVersions(options, service)).flatMap((version) => version.package ?? []);
  for (const release of live) await fetchManifest(options, service, release);
  for (const release of isRemoved ? [] : [claim.release, ...live, ...held.map((entry) => entry.package)]) {
    const text = await readText(filesOf(context.directories.state, service).manifest(release));
    // Without the manifest, the package's build is unknown, so delete nothing (I10).
    if (text === null) return ok(null);
    const manifest = manifestIn(text);
    const { build, plan } = manifest;
    const packs = await listPacks(buildBucketOf(options, plan), service);
    if (!packs.ok) return packs;
    for (const blob of blobsOf(manifest)) needed.add(PACKAGE_KEYS.images(service) + blob);
    for (const { key } of packsOf(packs.value, plan.source.commit)) needed.add(key);
    needed.add(PACKAGE_KEYS.build(service, build)).add(PACKAGE_KEYS.documents(service, release));
  }

  const regionKey = await readRegionKey(context.directories.state);
  if (!regionKey.ok) return regionKey;
  const cutoffMs = context.machine.clock.wallMs() - keepMs;
  for (const prefix of [PACKAGE_KEYS.builds(service), ...(isRemoved ? [PACKAGE_KEYS.manifests(service)] : [])]) {
    const listed = required(prefix, await bucket.list(prefix));
    if (!listed.ok) return listed;
    const old = unneededKeys(listed.value, { needed, cutoffMs, currentKeyName: keyName(regionKey.value) });
    const removed = old.length === 0 ? ok(null) : await bucket.remove(old);
    if (!removed.ok) return removed;
  }
  return ok(null);
}

/** The old objects that no package needs, and those under an earlier region key that the current one has too. Pure. */
export function unneededKeys(
  objects: readonly Pick<Listed, 'key' | 'modifiedMs'>[],
  { needed, cutoffMs, currentKeyName }: { needed: ReadonlySet<string>; cutoffMs: number; currentKeyName: string },
): readonly string[] {
  const parsed = objects.map(({ key: stored, modifiedMs }) => ({ stored, modifiedMs, ...parseKey(stored) }));
  const current = new Set(parsed.flatMap((one) => (one.keyName === currentKeyName ? one.key : [])));
  return parsed.flatMap((one) => {
    const isReplaced = one.keyName !== null && one.keyName !== currentKeyName && current.has(one.key);
    return isReplaced || (!needed.has(one.key) && one.modifiedMs < cutoffMs) ? one.stored : [];
  });
}

/** The records of a member that has prepared a release keep that release for good, and its images are large. */
async function discardImages({ drivers }: PackagesOptions, held: readonly HeldPackage[]): Promise<void> {
  const releases = held.flatMap((entry) => (carriesImages(entry.plan) ? entry.releases : []));
  for (const release of releases) await (await drivers.mover()).discard(release);
  if (releases.length > 0) drivers.containers.removeUnusedImages();
}

/** Deletes the stored data of a service that was removed or has left the region. Its directory is deleted last. */
export async function forgetService(options: PackagesOptions, service: string): Promise<Outcome<unknown>> {
  const { context, bucket } = options;
  const { state } = context.directories;
  const { directory } = filesOf(state, service);
  if ((await namesIfDirectory(directory)).length === 0) return ok(null);
  const removed = isHome(options, service) ? await bucket.remove([SECRETS_PREFIX + service]) : ok(null);
  if (!removed.ok) return removed;
  await collectPackages(options, service, 0);

  const bound = (await context.fleet.read()).fleet.bindings.get(service);
  // A service that has only left the region has lost `[region]` on its home, and may still need its releases there.
  if (bound?.binding.region !== undefined && (await options.records.admitted(service)) === null) {
    await discardImages(options, (await readInventory(state, service)).held);
  }
  const isStandby = !isHome(options, service) && !(await options.records.hasTarget(service));
  if (isStandby && bound !== undefined && !(await isEdited(context, service))) {
    await context.secrets.removeAll(service, { actor: 'region', tenant: 'local' });
    await removeTree(bound.document.file);
    await context.fleet.read();
    await context.keyring.remove(service);
  }
  await removeTree(directory);
  return ok(null);
}
