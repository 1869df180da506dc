import { lstatSync } from 'node:fs';
import { rename, symlink } from 'node:fs/promises';
import { dirname, join } from 'node:path';
import type { StaticPlan } from '@idunn/config';
import { type Digest, digestBytes, messageOf, type Outcome, ok, readPlainFile, refusal, refused } from '@idunn/kernel';
import { PathTrust } from '@idunn/kernel/ownership';
import { syncPath, writeDurably } from '@idunn/release';
import { DRAFT, unlinkIfThere } from '@idunn/system/files';
import { isHashedByName, mayBeHashed } from './hashed.ts';
import { type EarlierAssets, FLIP, type Flip, linkedBy, readFlip, readManifest, type SiteManifest } from './layout.ts';

const CARRY_LIMIT_BYTES = 16_777_216;
/** Maximum number of earlier releases whose assets are still served. */
export const EARLIER_LIMIT = 128;

export interface Linked {
  readonly kind: 'release';
  readonly directory: string;
  readonly manifest: SiteManifest;
}

/** The manifest of a directory that this target made. Another target or fleet may share the release root. */
export function ownManifest({ fleet, target }: StaticPlan, directory: string): SiteManifest | null {
  const manifest = readManifest(directory);
  return manifest?.fleet === fleet && manifest.target === target ? manifest : null;
}

/** What is at the current link's path, or `null` if nothing is. */
export function readLink(plan: StaticPlan): Linked | { readonly kind: 'foreign'; readonly what: string } | null {
  const status = lstatSync(plan.site.currentLink, { throwIfNoEntry: false });
  if (status === undefined) return null;
  if (!status.isSymbolicLink()) return { kind: 'foreign', what: status.isDirectory() ? 'a directory' : 'a file' };
  const directory = linkedBy(plan.site.currentLink);
  const manifest = ownManifest(plan, directory);
  if (manifest !== null) return { kind: 'release', directory, manifest };
  return { kind: 'foreign', what: `a link to ${directory}, which is no release directory of ${plan.target}` };
}

/**
 * Reads the carried file. Under root, its path must be safe from other users, who could otherwise have one of root's
 * own files published.
 */
export async function readCarry(source: string): Promise<Outcome<Buffer>> {
  const unusable = (why: string): Outcome<never> =>
    refused(refusal('site-carry-unusable', `The carried file ${source} cannot be copied: ${why}.`));
  const untrusted = process.geteuid?.() === 0 ? await new PathTrust().checkWayTo(source) : null;
  if (untrusted !== null) return unusable(`${untrusted.because}; ${untrusted.mend}`);
  try {
    const status = lstatSync(source, { throwIfNoEntry: false });
    if (status?.isFile() === false) return unusable('it is not a regular file');
    const bytes = await readPlainFile(source, { limitBytes: CARRY_LIMIT_BYTES });
    return bytes === null ? unusable('it is not there') : ok(bytes);
  } catch (error) {
    return unusable(messageOf(error));
  }
}

/**
 * Makes everything that the release needs durable, and then points the link at it. Returns the digest of the carried
 * file.
 */
export async function flipTo(plan: StaticPlan, directory: string, nowMs: number): Promise<Outcome<Digest | null>> {
  const { currentLink, carry, keepAssetsMs } = plan.site;
  const manifest = ownManifest(plan, directory);
  if (manifest === null) return refused(refusal('site-directory-altered', `${directory} is missing.`));
  const before = readLink(plan);
  if (before?.kind === 'foreign') return refused(refusal('site-link-foreign', `${currentLink} is ${before.what}.`));
  // If the link already points here, this call is a repeat. It changes nothing, and returns the first call's digest.
  let flip = before?.directory === directory ? readFlip(directory) : null;
  if (flip === null) {
    const carried = carry === null ? ok(null) : await copyCarry(carry, directory);
    if (!carried.ok) return carried;
    const earlier = before === null ? [] : earlierAssets(before, manifest, nowMs, keepAssetsMs);
    const reused = before === null ? [] : reusedNames(before, manifest);
    flip = { schema: 'idunn.site-flip/v1', carried: carried.value, earlier, ...(reused.length > 0 && { reused }) };
    await writeDurably(join(directory, FLIP), JSON.stringify(flip), 0o444);

    const draft = `${currentLink}.idunn${DRAFT}`;
    await unlinkIfThere(draft);
    await symlink(directory, draft);
    await rename(draft, currentLink);
  }
  await syncPath(`${dirname(currentLink)}/.`);
  return ok(flip.carried?.digest ?? null);
}

async function copyCarry(
  { source, destination }: NonNullable<StaticPlan['site']['carry']>,
  directory: string,
): Promise<Outcome<Flip['carried']>> {
  const bytes = await readCarry(source);
  if (!bytes.ok) return bytes;
  await writeDurably(join(directory, destination), bytes.value, 0o444);
  return ok({ name: destination, digest: digestBytes(bytes.value) });
}

/** Lists the names that look hashed but whose content has ever changed, which shows that they are no content hashes. */
function reusedNames({ directory, manifest }: Linked, next: SiteManifest): readonly string[] {
  const digests = new Map(manifest.files);
  const changed = next.files.filter(
    ([path, digest]) => (digests.get(path) ?? digest) !== digest && isHashedByName(path),
  );
  return [...new Set([...(readFlip(directory)?.reused ?? []), ...changed.map(([path]) => path)])];
}

/** Lists the hashed files of earlier releases that `next` lacks, and that are still served for a while. */
function earlierAssets(before: Linked, next: SiteManifest, nowMs: number, keepMs: number): readonly EarlierAssets[] {
  const { directory, manifest } = before;
  const hashed = manifest.files.filter(([path]) => mayBeHashed(path));
  const outgoing = { directory, artifact: manifest.artifact, untilMs: nowMs + keepMs, files: hashed };
  const present = new Set(next.files.map(([path]) => path));
  return [outgoing, ...(readFlip(directory)?.earlier ?? [])]
    .map((assets) => ({
      ...assets,
      untilMs: Math.min(assets.untilMs, outgoing.untilMs),
      files: assets.files.filter(([path]) => !present.has(path)),
    }))
    .filter(({ untilMs, files }) => untilMs > nowMs && files.length > 0)
    .slice(0, EARLIER_LIMIT);
}
