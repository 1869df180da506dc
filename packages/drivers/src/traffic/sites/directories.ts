import { constants, lstatSync } from 'node:fs';
import { chmod, link, mkdir, rename, unlink } from 'node:fs/promises';
import { dirname, join } from 'node:path';
import type { ArtifactFile, SealedArtifact, StaticPlan } from '@idunn/config';
import { type Outcome, ok, refusal, refused } from '@idunn/kernel';
import { PathTrust } from '@idunn/kernel/ownership';
import { atOnce, copyOne, type DigestMemo, FILES_AT_ONCE, removeOwnTree, syncPath, writeSmall } from '@idunn/release';
import { DRAFT } from '@idunn/system/files';
import { hashedByContent } from './content-hash.ts';
import { MANIFEST, type SiteManifest } from './layout.ts';
import { readLink } from './link.ts';

/** The temporary path of a directory while it is created or deleted. A target does only one of those at a time. */
export const draftOf = ({ site, fleet, target }: StaticPlan): string =>
  join(site.releaseRoot, `.${fleet}.${target}${DRAFT}`);

/** Root writes only to paths that no other user can redirect. */
export async function checkPlaces({ site }: StaticPlan): Promise<Outcome<'trusted'>> {
  const places = [site.releaseRoot, dirname(site.currentLink)];
  const untrusted = process.geteuid?.() === 0 ? await new PathTrust().checkAll(places) : null;
  if (untrusted === null) return ok('trusted');
  // Omit the suggested fix, because the link's directory may be /tmp or a user's home.
  return refused(refusal('site-path-untrusted', `Root does not write in ${untrusted.path}: ${untrusted.because}.`));
}

/** Creates directories that a web server, which runs as another user, can enter whatever the daemon's umask is. */
export async function makeOpen(directory: string): Promise<void> {
  const firstCreated = await mkdir(directory, { recursive: true });
  if (firstCreated === undefined) return;
  for (let made = directory; made.length >= firstCreated.length; made = dirname(made)) {
    await chmod(made, 0o755);
    await syncPath(`${dirname(made)}/.`);
  }
}

export interface SealedTree {
  /** The artifact in the sealed release. */
  readonly path: string;
  readonly artifact: SealedArtifact;
  readonly digests: DigestMemo;
}

/**
 * Builds a release directory under a temporary name, and renames it once it is durable. Files unchanged from the
 * current release are hard links to it. No file links into the sealed release, so editing the site cannot alter that.
 */
export async function makeRelease(
  plan: StaticPlan,
  directory: string,
  { path, artifact, digests }: SealedTree,
  signal: AbortSignal,
): Promise<Outcome<'installed'>> {
  const draft = draftOf(plan);
  const tree = join(draft, artifact.id);
  const current = readLink(plan);
  const currentManifest = current?.kind === 'release' ? current.manifest : null;
  const currentDigests = new Map(currentManifest?.files);
  const directories = new Set([draft, tree]);
  for (const file of artifact.files) {
    for (let above = dirname(join(tree, file.path)); !directories.has(above); above = dirname(above))
      directories.add(above);
  }

  async function tryHardLink(file: ArtifactFile, to: string): Promise<boolean> {
    if (current?.kind !== 'release' || file.executable || currentDigests.get(file.path) !== file.digest) return false;
    const from = join(current.directory, current.manifest.artifact, file.path);
    // If the link fails for any reason, copy the file instead.
    const isSealed = async (): Promise<boolean> => (await digests.digest(to)) === file.digest && isReadOnlyFile(to);
    const isShared = await link(from, to)
      .then(isSealed)
      .catch(() => false);
    if (!isShared) await unlink(to).catch(() => undefined);
    return isShared;
  }

  await removeOwnTree(draft);
  try {
    for (const subdirectory of [...directories].toSorted())
      await mkdir(subdirectory).then(() => chmod(subdirectory, 0o755));

    const copied: string[] = [];
    let altered: string | undefined;
    await atOnce(FILES_AT_ONCE, artifact.files, async (file) => {
      signal.throwIfAborted();
      // Skip absolute links, as in a Python virtual environment. A web server would follow them out of the site.
      if (file.link?.startsWith('/') === true) return;
      const [from, to] = [join(path, file.path), join(tree, file.path)];
      if (await tryHardLink(file, to)) return;
      if (!(await copyOne(from, to, file))) altered ??= from;
      else if (file.link === undefined) copied.push(to);
    });
    if (altered !== undefined) return refused(refusal('release-altered', `${altered} is not what was sealed.`));

    const hashed = await hashedByContent(tree, artifact.files, currentManifest, signal);
    writeSmall(join(draft, MANIFEST), Buffer.from(JSON.stringify({ ...manifestOf(plan, artifact), hashed })), 0o444);
    await atOnce(FILES_AT_ONCE, [...copied, join(draft, MANIFEST), ...directories], syncPath);
    await rename(draft, directory);
    return ok('installed');
  } finally {
    await removeOwnTree(draft);
  }
}

const isReadOnlyFile = (file: string): boolean => lstatSync(file).mode === (constants.S_IFREG | 0o444);

const manifestOf = ({ fleet, target, site }: StaticPlan, { id, files }: SealedArtifact): SiteManifest => ({
  schema: 'idunn.site-release/v1',
  fleet,
  target,
  artifact: id,
  fallback: site.fallback,
  ...(site.dotfiles && { dotfiles: site.dotfiles }),
  ...(site.headers && { headers: site.headers }),
  files: files.filter((file) => file.link === undefined).map(({ path, digest }) => [path, digest]),
});
