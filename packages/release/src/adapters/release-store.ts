import { chmod, lstat, mkdir, readdir, readFile, rename, rm, writeFile } from 'node:fs/promises';
import { dirname, join } from 'node:path';
import type { ArtifactSpec, SealedRelease } from '@idunn/config';
import { canonicalJson, type Digest, digestBytes, isDigest, type Outcome, ok, refusal, refused } from '@idunn/kernel';
import { type AddedFiles, hasSharedDamage, type ReleaseCheck } from '../ports/release-port.ts';
import type { HeldFile, ReleaseStorePort } from '../ports/stage-port.ts';
import { abridged } from '../seal/long-lists.ts';
import { readReleaseRecord } from '../seal/record.ts';
import { createLanes } from '../service/work.ts';
import type { StagePaths } from '../source/stage-paths.ts';
import { stagePaths } from '../source/stage-paths.ts';
import { unreadAsFalse } from './artifact-files.ts';
import { absentAsNull, namesIfDirectory, removeTree, syncPath, writeDurably, writeSmall } from './files.ts';
import { fingerprintsIn } from './fingerprints.ts';
import { copied, type EarlierRelease, filesByName, installFiles, isWorthSharing } from './install-files.ts';
import { LayerIndex } from './layer-index.ts';
import { compareFiles, type Damage, databaseAmong, setAside } from './release-check.ts';
import { compressedList, listFile, PROVENANCE, RECORD, recordIn, withAllFiles } from './release-record.ts';
import { followLink, makeLink, rootLink, rootLinksIn } from './root-links.ts';
import { SINGLE_SYNCS_LIMIT, syncAll } from './sync-all.ts';

/** Maps each plan to the release that it was sealed as. This is only a cache, and is rebuilt if lost. */
const PLANS = 'plans';
/** Files that were added to a release. They may be user data, so only an operator deletes them. */
const SET_ASIDE = 'set-aside';

/** How many of a target's newest releases are remembered. The first that still exists lends its files. */
const LENDERS_LIMIT = 16;

export interface ReleaseStoreOptions {
  /** The fleet's release directory. */
  readonly directory: string;
  /** The authority's stage directory. */
  readonly stages: string;
  /** A cache of each file's fingerprint from the last time that it matched its seal. */
  readonly fingerprints: string;
}

export const fingerprintsDirectory = (cache: string): string => join(cache, 'fingerprints');

const nameOf = (release: Digest): string => release.slice('sha256:'.length);

/**
 * Where a sealed release is installed: `<releases>/<64 hexadecimal digits>`, or in its service's own root. An artifact
 * is `<that>/<artifact id>`.
 */
export function releaseDirectory(releases: string, release: Digest): string {
  if (!isDigest(release)) throw new TypeError('not a release digest');
  return followLink(rootLink(releases, nameOf(release))) ?? join(releases, nameOf(release));
}

export async function releasesIn(releases: string): Promise<Digest[]> {
  const entries = (await readdir(releases, { withFileTypes: true }).catch(absentAsNull)) ?? [];
  // Idunn creates only directories here. A file or link with such a name does not belong to Idunn.
  const names = entries.flatMap((entry) => (entry.isDirectory() ? entry.name : []));
  return [...names, ...(await rootLinksIn(releases))].map((name) => `sha256:${name}`).filter(isDigest);
}

interface Inspection {
  readonly record: SealedRelease;
  readonly damaged: readonly Damage[];
  readonly added: readonly string[];
}

export function createReleaseStore({ directory, stages, fingerprints }: ReleaseStoreOptions): ReleaseStorePort {
  const inTurn = createLanes();
  const fingerprintsOf = fingerprintsIn(fingerprints);
  const index = new LayerIndex(join(fingerprints, 'layers'), (release) => releaseDirectory(directory, release));
  const planFile = (plan: Digest): string => join(directory, PLANS, plan.slice('sha256:'.length));

  return {
    async remove(release) {
      await erase(release);
      await rm(rootLink(directory, nameOf(release)), { force: true });
    },
    check: (release, added) => inTurn(release, () => check(release, added)),
    record: (release) => recordIn(releaseDirectory(directory, release)),

    async verify(release) {
      const inspected = await inspectIntact(release);
      if (!inspected.ok) return inspected;
      const { record, added } = inspected.value;
      if (added.length === 0) return ok(record);
      const remedy = 'Every sealed file is as it was. The next restart or rollback sets the added files aside.';
      return altered(release, `${added[0]} does not belong to it`, { onlyAdded: true }, remedy);
    },

    async shareable(target) {
      const digests = new Set<Digest>();
      for (const { digest, link } of (await findLendingRelease(target))?.files.values() ?? []) {
        if (link === undefined) digests.add(digest);
      }
      return digests;
    },

    async heldFiles(target, artifact) {
      const [earlier, targetFingerprints] = [await findLendingRelease(target), await fingerprintsOf(target)];
      if (earlier === null) return [];
      const held: HeldFile[] = [];
      for (const [name, file] of earlier.files) {
        const place = join(earlier.root, name);
        const stats = name.startsWith(`${artifact}/`) ? await lstat(place).catch(absentAsNull) : null;
        if (stats?.isFile() !== true) continue;
        const isIntact =
          targetFingerprints.proves(stats, file) ||
          (await targetFingerprints.reads(place, stats, file).catch(unreadAsFalse));
        if (isIntact) held.push({ file, place });
      }
      return held;
    },

    async copyLayer(layer, into) {
      for await (const { place, file } of index.holders(layer)) {
        const to = join(into, file.path);
        if (await copied(place, to, file).catch(() => rm(to, { force: true }))) return to;
      }
      return null;
    },

    async install(release, provenance, stage, specs, { mayShare = false, treeOf, whenCopied, folder, layers } = {}) {
      const name = nameOf(release.release);
      if (folder !== undefined) await makeLink(rootLink(directory, name), join(folder, name));
      const root = releaseDirectory(directory, release.release);
      const sourceOf = sourcesIn(stagePaths(stages, stage), specs, treeOf);
      if ((await lstat(join(root, RECORD)).catch(absentAsNull)) !== null) {
        return inTurn(release.release, () => installAgain(release, sourceOf));
      }

      if ((await lstat(root).catch(absentAsNull)) !== null) await erase(release.release, release.target);
      await mkdir(root, { recursive: true, mode: 0o700 });
      const targetFingerprints = await fingerprintsOf(release.target);
      const earlier = mayShare ? await findLendingRelease(release.target) : null;
      const files = await installFiles({
        root,
        release,
        earlier,
        known: targetFingerprints,
        sourceOf,
        layers: layers && { index, origin: layers },
      });
      if ('altered' in files) return changedInStage(files.altered);

      const documents = await writeDocuments(root, release, provenance);
      const unsynced = [...documents, ...files.written, root, dirname(root)];
      await whenCopied?.();
      // With this many files, the whole file system is synced. Delete the stage first, so that it is not written too.
      if (unsynced.length > SINGLE_SYNCS_LIMIT) await removeTree(stagePaths(stages, stage).root);
      // F27: make every byte and name durable before writing the record, because the record is what makes it a release.
      await syncAll(unsynced);
      await writeDurably(join(root, RECORD), `${canonicalJson(abridged(release))}\n`, 0o444);
      await chmod(root, 0o555);

      targetFingerprints.releases = mayShare
        ? [...new Set([release.release, ...targetFingerprints.releases])].slice(0, LENDERS_LIMIT)
        : [];
      await targetFingerprints.save();
      return ok('installed');
    },

    async sealedUnder(plan) {
      const text = await readFile(planFile(plan), 'utf8').catch(absentAsNull);
      return text !== null && isDigest(text) ? text : null;
    },

    async remember(plan, release) {
      await mkdir(join(directory, PLANS), { recursive: true, mode: 0o700 });
      await writeFile(planFile(plan), release, { mode: 0o600 });
    },

    list: () => releasesIn(directory),
  };

  async function erase(release: Digest, ofTarget?: string): Promise<void> {
    const root = releaseDirectory(directory, release);
    const target = ofTarget ?? (await recordIn(root).catch(() => null))?.target;
    const targetFingerprints = target === undefined ? null : await fingerprintsOf(target);
    // Delete the record first. Without it the directory is no longer a release, even if the deletion is interrupted
    // (F27).
    await chmod(root, 0o700).catch(absentAsNull);
    for (const file of [join(root, RECORD), `${root}.new`]) await rm(file, { force: true });
    await syncPath(root).catch(absentAsNull);
    if (targetFingerprints !== null)
      targetFingerprints.releases = targetFingerprints.releases.filter((lender) => lender !== release);
    await index.forget(release);
    await removeTree(root, targetFingerprints?.unlink.bind(targetFingerprints));
    await targetFingerprints?.save();
    // Earlier versions kept one fingerprint for each release.
    await rm(releaseDirectory(fingerprints, release), { force: true });
    for (const name of await namesIfDirectory(join(directory, PLANS))) {
      const file = join(directory, PLANS, name);
      if ((await readFile(file, 'utf8').catch(absentAsNull)) === release) await rm(file, { force: true });
    }
  }

  /**
   * The target's newest release, if its files are worth sharing. Its completion record proves that they are durable.
   */
  async function findLendingRelease(target: string): Promise<EarlierRelease | null> {
    for (const release of (await fingerprintsOf(target)).releases) {
      const root = releaseDirectory(directory, release);
      const record = await recordIn(root);
      if (record?.target !== target) continue;
      const files = filesByName((await withAllFiles(root, record)) ?? { artifacts: [] });
      return isWorthSharing(files) ? { root, files } : null;
    }
    return null;
  }

  /** Compares a release's files with its record. Refuses if the record, provenance or file list is not as sealed. */
  async function inspect(release: Digest): Promise<Outcome<Inspection>> {
    const root = releaseDirectory(directory, release);
    const text = await readFile(join(root, RECORD), 'utf8').catch(absentAsNull);
    if (text === null) return refused(refusal('release-missing', `The release ${release} is not installed.`));
    const shortRecord = readReleaseRecord(text);
    if (shortRecord?.release !== release) return altered(release, `${RECORD} is not its completion record`);

    const provenance = await readFile(join(root, PROVENANCE)).catch(absentAsNull);
    if (provenance === null || digestBytes(provenance) !== shortRecord.provenance) {
      return altered(release, `${PROVENANCE} differs`);
    }
    const record = await withAllFiles(root, shortRecord);
    if (record === null) return altered(release, 'its list of files differs');
    const targetFingerprints = await fingerprintsOf(record.target);
    const compared = await compareFiles(root, record, targetFingerprints);
    await targetFingerprints.save();
    return ok({ record, ...compared });
  }

  /** Like `inspect`, but also refuses a release with a changed or missing file. */
  async function inspectIntact(release: Digest): Promise<Outcome<Inspection>> {
    const inspected = await inspect(release);
    const first = inspected.ok ? inspected.value.damaged[0] : undefined;
    if (!inspected.ok || first === undefined) return inspected;
    const isShared = inspected.value.damaged.every((damage) => damage.isShared);
    return altered(release, `${first.name} ${first.how}`, isShared ? { shared: true } : {});
  }

  async function check(release: Digest, onAdded: AddedFiles = 'move'): Promise<Outcome<ReleaseCheck>> {
    const root = releaseDirectory(directory, release);
    const batches = join(dirname(root), SET_ASIDE, nameOf(release));
    const inspected = await inspectIntact(release);
    if (!inspected.ok) {
      const isGone = inspected.refusal.code === 'release-missing';
      const hasLeftovers = isGone && (await namesIfDirectory(root)).length > 0;
      return hasLeftovers ? altered(release, `${RECORD} is missing`) : inspected;
    }

    const { added } = inspected.value;
    if (added.length === 0) return ok({ setAside: await movedEarlier(batches) });
    const database = await databaseAmong(root, added);
    if (database !== null) {
      return altered(release, `the database ${database} was added, and belongs in a [[state.store]]`);
    }
    const what = added.length === 1 ? `${added[0]} was` : `${added[0]} and ${added.length - 1} more files were`;
    const description = `${what} added to the sealed release`;
    if (onAdded === 'leave') return ok({ setAside: null, left: description });
    return ok({ setAside: `${description}, and moved to ${await setAside(root, added, batches)}. ${ADVICE}` });
  }

  /**
   * Checks a release that is already installed. If only files that it shares with another release are damaged, it gets
   * its own fresh copies of them. No other damage is repaired.
   */
  async function installAgain(
    release: SealedRelease,
    sourceOf: (name: string) => string,
  ): Promise<Outcome<'installed'>> {
    const checked = await check(release.release);
    if (checked.ok || !hasSharedDamage(checked.refusal)) return checked.ok ? ok('installed') : checked;
    const inspected = await inspect(release.release);
    if (!inspected.ok) return inspected;
    const files = filesByName(release);
    const earlier = await findLendingRelease(release.target);
    for (const { name } of inspected.value.damaged) {
      const [to, file] = [join(releaseDirectory(directory, release.release), name), files.get(name)];
      // The temporary file is on the release's disk but outside its directory, so a crash adds no file to the release.
      const draft = `${releaseDirectory(directory, release.release)}.new`;
      await rm(draft, { force: true });
      // Copy from the build, or else from the newest release, whose layers the build omits.
      const copyToDraft = async (from: string): Promise<boolean> => file !== undefined && copied(from, draft, file);
      const isCopied =
        (await copyToDraft(sourceOf(name))) || (earlier !== null && (await copyToDraft(join(earlier.root, name))));
      if (!isCopied) return changedInStage(sourceOf(name));
      await syncPath(draft);
      await chmod(dirname(to), 0o755);
      await rename(draft, to);
      await chmod(dirname(to), 0o555);
      await syncPath(dirname(to));
    }
    const repaired = await check(release.release);
    return repaired.ok ? ok('installed') : repaired;
  }

  function altered(release: Digest, what: string, more: Record<string, true> = {}, remedy?: string): Outcome<never> {
    const reason = `The release ${release} is not what was sealed: ${what}.`;
    const detail = { what, directory: releaseDirectory(directory, release), ...more };
    return refused(refusal('release-altered', reason, remedy === undefined ? { detail } : { detail, remedy }));
  }
}

/** Maps a file's name in the release to its path in the build. */
function sourcesIn(
  { tree, inputs }: StagePaths,
  specs: readonly ArtifactSpec[],
  treeOf?: (path: string) => string | undefined,
): (name: string) => string {
  return (name) => {
    const spec = specs.find(({ id }) => name === id || name.startsWith(`${id}/`));
    if (spec === undefined) throw new TypeError(`the plan has no artifact for ${name}`);
    const path = join(spec.path, name.slice(spec.id.length + 1));
    return join(spec.from !== undefined ? inputs : (treeOf?.(path) ?? tree), path);
  };
}

/** Writes the provenance and the long lists, and returns their paths. */
async function writeDocuments(root: string, release: SealedRelease, provenance: string): Promise<readonly string[]> {
  const documents = new Map<string, Buffer>([[join(root, PROVENANCE), Buffer.from(provenance)]]);
  for (const artifact of release.artifacts.filter(({ id }) => release.longLists?.some((list) => list.id === id))) {
    documents.set(join(root, listFile(artifact.id)), await compressedList(artifact));
  }
  for (const [path, bytes] of documents) writeSmall(path, bytes, 0o444);
  return [...documents.keys()];
}

const changedInStage = (path: string): Outcome<never> =>
  refused(refusal('stage-mismatch', `${path} changed between being digested and being installed.`));

const ADVICE =
  'The program no longer sees what is there: save what you need, and delete it. A program keeps its data in a ' +
  '[[state.store]], and its caches in service.scratch.';

/** The daemon may have crashed after moving files and before recording that, so every later check reports them too. */
async function movedEarlier(batches: string): Promise<string | null> {
  const names = await namesIfDirectory(batches);
  return names.length === 0 ? null : `Files that were added to the release are still in ${batches}. ${ADVICE}`;
}
