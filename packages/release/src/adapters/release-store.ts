import { chmod, lstat, mkdir, readdir, readFile, rm, writeFile } from 'node:fs/promises';
import { dirname, join } from 'node:path';
import { canonicalJson, type Digest, digestBytes, isDigest, type Outcome, ok, refusal, refused } from '@idunn/kernel';
import type { ArtifactSpec } from '../model/plan.ts';
import type { ArtifactFile, SealedRelease } from '../model/sealed-release.ts';
import { type AddedFiles, hasOnlyAdditions, type ReleaseCheck } from '../ports/release-port.ts';
import type { StageId } from '../ports/source-port.ts';
import type { ReleaseStorePort } from '../ports/stage-port.ts';
import { readReleaseRecord } from '../seal/record.ts';
import { createLanes } from '../service/work.ts';
import { stagePaths } from '../source/stage-paths.ts';
import { artifactDifference, copyOne } from './artifact-files.ts';
import { atOnce, FILES_AT_ONCE } from './at-once.ts';
import type { DigestMemo } from './digest-memo.ts';
import { absentAsNull, removeTree, syncPath, writeDurably } from './files.ts';
import { databaseAmong, fingerprintOf, setAside, stampsOf } from './release-check.ts';

export const RECORD = 'release.json';
export const PROVENANCE = 'provenance.json';
/** Maps each plan to the release that it was sealed as. This is only a cache, and is rebuilt if lost. */
const PLANS = 'plans';
/** Files that were added to a release. They may be user data, so only an operator deletes them. */
const SET_ASIDE = 'set-aside';

export interface ReleaseStoreOptions {
  /** The fleet's release directory. */
  readonly directory: string;
  /** The authority's stage directory. */
  readonly stages: string;
  readonly digests: DigestMemo;
  /** A cache of each release's file fingerprint from the last time that its files matched the seal. */
  readonly fingerprints: string;
}

export const fingerprintsDirectory = (cache: string): string => join(cache, 'fingerprints');

/** Where a sealed release is installed: `<releases>/<64 hexadecimal digits>`; an artifact is `<that>/<artifact id>`. */
export function releaseDirectory(releases: string, release: Digest): string {
  if (!isDigest(release)) throw new TypeError('not a release digest');
  return join(releases, release.slice('sha256:'.length));
}

export function createReleaseStore(options: ReleaseStoreOptions): ReleaseStorePort {
  const { directory, stages, digests, fingerprints } = options;
  const inTurn = createLanes();
  const verify = (release: Digest): Promise<Outcome<SealedRelease>> =>
    verifyRelease(releaseDirectory(directory, release), release, digests);
  const planFile = (plan: Digest): string => join(directory, PLANS, plan.slice('sha256:'.length));
  const remove = async (release: Digest): Promise<void> => {
    const root = releaseDirectory(directory, release);
    // Delete the record first. Without it the directory is no longer a release, even if the deletion is interrupted
    // (F27).
    await chmod(root, 0o700).catch(absentAsNull);
    await rm(join(root, RECORD), { force: true });
    await removeTree(root);
    await rm(releaseDirectory(fingerprints, release), { force: true });
    for (const name of (await readdir(join(directory, PLANS)).catch(absentAsNull)) ?? []) {
      const file = join(directory, PLANS, name);
      if ((await readFile(file, 'utf8')) === release) await rm(file, { force: true });
    }
  };

  return {
    verify,
    remove,
    check: (release, added) => inTurn(release, () => check(release, added)),

    async install(release, provenance, stage, specs) {
      const root = releaseDirectory(directory, release.release);
      if ((await lstat(join(root, RECORD)).catch(absentAsNull)) !== null) {
        const existing = await inTurn(release.release, () => check(release.release));
        return existing.ok ? ok('installed') : existing;
      }
      if ((await lstat(root).catch(absentAsNull)) !== null) await remove(release.release);
      await mkdir(root, { recursive: true, mode: 0o700 });
      const copied = await copyArtifacts(root, release, stage, specs);
      if (!copied.ok) return copied;
      await writeFile(join(root, PROVENANCE), provenance);
      await chmod(join(root, PROVENANCE), 0o444);
      // F27: make every byte and name durable before writing the record, because the record is what makes it a release.
      await atOnce(FILES_AT_ONCE, [...copied.value, join(root, PROVENANCE), root, directory], syncPath);
      await writeDurably(join(root, RECORD), `${canonicalJson(release)}\n`, 0o444);
      await chmod(root, 0o555);
      await noteFingerprint(release.release, fingerprintOf(await stampsOf(root)));
      return ok('installed');
    },

    async record(release) {
      const text = await readFile(join(releaseDirectory(directory, release), RECORD), 'utf8').catch(absentAsNull);
      return text === null ? null : readReleaseRecord(text);
    },

    async sealedUnder(plan) {
      const text = await readFile(planFile(plan), 'utf8').catch(absentAsNull);
      return text !== null && isDigest(text) ? text : null;
    },

    async remember(plan, release) {
      await mkdir(join(directory, PLANS), { recursive: true, mode: 0o700 });
      await writeFile(planFile(plan), release, { mode: 0o600 });
    },

    async list() {
      const entries = (await readdir(directory, { withFileTypes: true }).catch(absentAsNull)) ?? [];
      // Idunn creates only directories here. A file or link with such a name does not belong to Idunn.
      return entries.flatMap((entry) => (entry.isDirectory() ? `sha256:${entry.name}` : [])).filter(isDigest);
    },
  };

  /** Reads file contents only if their fingerprint differs from the cached one. */
  async function check(release: Digest, wanted: AddedFiles = 'move'): Promise<Outcome<ReleaseCheck>> {
    const root = releaseDirectory(directory, release);
    const batches = releaseDirectory(join(directory, SET_ASIDE), release);
    const noted = await readFile(releaseDirectory(fingerprints, release), 'utf8').catch(() => null);
    // Taken before the content is read, so the next check detects a change made in between.
    const stamps = await stampsOf(root);
    if (stamps.size === 0) return missing(release);
    if (fingerprintOf(stamps) === noted) return ok({ setAside: await movedEarlier(batches) });
    const text = await readFile(join(root, RECORD), 'utf8').catch(absentAsNull);
    if (text === null) return altered(root, release, `${RECORD} is missing`);
    const artifacts = readReleaseRecord(text)?.artifacts ?? [];
    const paths = artifacts.flatMap(({ id, files }) => [id, ...files.map(({ path }) => (path ? `${id}/${path}` : id))]);
    const sealed = new Set([RECORD, PROVENANCE, ...paths]);
    const fingerprint = fingerprintOf(stamps, [...sealed]);
    if (fingerprint !== noted) {
      const verified = await verify(release);
      if (!verified.ok && !hasOnlyAdditions(verified.refusal)) return verified;
      await noteFingerprint(release, fingerprint);
    }
    // An added directory next to the artifacts is moved as a whole.
    const isMovedAlong = (path: string): boolean => path.includes('/') && !sealed.has(path.slice(0, path.indexOf('/')));
    const added = [...stamps.keys()].filter((path) => !sealed.has(path) && !isMovedAlong(path));
    if (added.length === 0) return ok({ setAside: await movedEarlier(batches) });
    const database = await databaseAmong(root, added);
    if (database !== null) {
      return altered(root, release, `the database ${database} was added, and belongs in a [[state.store]]`);
    }
    const what = added.length === 1 ? `${added[0]} was` : `${added[0]} and ${added.length - 1} more files were`;
    const found = `${what} added to the sealed release`;
    if (wanted === 'leave') return ok({ setAside: null, left: found });
    return ok({ setAside: `${found}, and moved to ${await setAside(root, added, batches)}. ${ADVICE}` });
  }

  /** Errors are ignored. Without the cached fingerprint, the next check is only slower. */
  async function noteFingerprint(release: Digest, fingerprint: string): Promise<void> {
    await mkdir(fingerprints, { recursive: true, mode: 0o700 })
      .then(() => writeFile(releaseDirectory(fingerprints, release), fingerprint, { mode: 0o600 }))
      .catch(() => {});
  }

  /** Returns every file and directory that it created, so the caller can sync them. */
  async function copyArtifacts(
    root: string,
    release: SealedRelease,
    stage: StageId,
    specs: readonly ArtifactSpec[],
  ): Promise<Outcome<readonly string[]>> {
    const { tree, inputs } = stagePaths(stages, stage);
    const directories = new Set<string>();
    const files: { readonly from: string; readonly to: string; readonly file: ArtifactFile }[] = [];
    for (const { id, path, from } of specs) {
      const artifact = release.artifacts.find((sealed) => sealed.id === id);
      if (artifact === undefined) throw new TypeError(`the release has no artifact ${id}`);
      if (artifact.kind === 'directory') directories.add(join(root, id));
      for (const file of artifact.files) {
        const to = join(root, id, file.path);
        for (let above = dirname(to); above !== root; above = dirname(above)) directories.add(above);
        files.push({ from: join(from === 'input' ? inputs : tree, path, file.path), to, file });
      }
    }
    const ordered = [...directories].toSorted();
    for (const path of ordered) await mkdir(path, { mode: 0o700 });
    const altered: string[] = [];
    await atOnce(FILES_AT_ONCE, files, async ({ from, to, file }) => {
      if (!(await copyOne(from, to, file))) altered.push(from);
    });
    if (altered[0] !== undefined) {
      return refused(refusal('stage-mismatch', `${altered[0]} changed between being digested and being installed.`));
    }
    for (const path of ordered.toReversed()) await chmod(path, 0o555);
    return ok([...files.filter(({ file }) => file.link === undefined).map(({ to }) => to), ...ordered]);
  }
}

const ADVICE =
  'The program no longer sees what is there: save what you need, and delete it. A program keeps its data in a ' +
  '[[state.store]], and its caches in service.scratch.';

/** The daemon may have crashed after moving files and before recording that, so every later check reports them too. */
async function movedEarlier(batches: string): Promise<string | null> {
  const names = (await readdir(batches).catch(absentAsNull)) ?? [];
  return names.length === 0 ? null : `Files that were added to the release are still in ${batches}. ${ADVICE}`;
}

async function verifyRelease(root: string, release: Digest, digests: DigestMemo): Promise<Outcome<SealedRelease>> {
  const text = await readFile(join(root, RECORD), 'utf8').catch(absentAsNull);
  if (text === null) return missing(release);
  const changed = (what: string): Outcome<never> => altered(root, release, what);
  const record = readReleaseRecord(text);
  if (record === null || record.release !== release) return changed(`${RECORD} is not its completion record`);
  const provenance = await readFile(join(root, PROVENANCE), 'utf8').catch(absentAsNull);
  if (provenance === null || digestBytes(provenance) !== record.provenance) return changed(`${PROVENANCE} differs`);
  const expected = new Set([RECORD, PROVENANCE, ...record.artifacts.map(({ id }) => id)]);
  const added = (await readdir(root)).filter((name) => !expected.has(name));
  const noteAdded = (name: string): null => {
    added.push(name);
    return null;
  };
  for (const artifact of record.artifacts) {
    const difference = await artifactDifference(join(root, artifact.id), artifact, digests, noteAdded);
    if (difference !== null) return changed(difference);
  }
  return added.length === 0 ? ok(record) : altered(root, release, `${added[0]} does not belong to it`, ONLY_ADDED);
}

const missing = (release: Digest): Outcome<never> =>
  refused(refusal('release-missing', `The release ${release} is not installed.`));

const ONLY_ADDED = { onlyAdded: true } as const;

function altered(
  directory: string,
  release: Digest,
  what: string,
  more: Partial<typeof ONLY_ADDED> = {},
): Outcome<never> {
  const reason = `The release ${release} is not what was sealed: ${what}.`;
  const remedy = 'Every sealed file is as it was. The next restart or rollback sets the added files aside.';
  const detail = { what, directory, ...more };
  return refused(refusal('release-altered', reason, more.onlyAdded ? { detail, remedy } : { detail }));
}
