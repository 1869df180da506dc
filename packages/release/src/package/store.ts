import { link, mkdir, readFile, rename, rm, stat, utimes, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { type Clock, canonicalJson, type Digest, digestBytes, isDigest } from '@idunn/kernel';
import { absentAsNull, digestFile, namesIfDirectory, removeTree, writeDurably } from '../adapters/files.ts';
import { RECORD } from '../adapters/release-record.ts';
import { createLanes } from '../service/work.ts';
import { HELD, packagesDirectory, placeOf } from './held.ts';
import type { OciDescriptor } from './manifest.ts';

const HOUR_MS = 3_600_000;
/**
 * How long a package without a release is kept after its last use. A package that was only pulled is kept longer,
 * because it still waits for its deployment.
 */
const KEEP_MS = { used: HOUR_MS, waiting: 24 * HOUR_MS };
/** The prefix of an empty marker file. The name of a release's directory follows it. */
const USED_BY = 'used-by-';
/** The marker for a release on a remote machine. This machine is notified when that release is removed. */
const USED_ELSEWHERE = 'used-elsewhere-';
/**
 * Matches the files that an unfinished transfer keeps next to its blob. Their package is kept longer, because a
 * transfer may take more than an hour.
 */
const UNFINISHED = /\.(?:part$|upload-)/;

export type BlobStore = ReturnType<typeof createBlobStore>;

/** One directory for each package, in which each blob is a file named by its digest. */
export function createBlobStore(releases: string, clock: Clock) {
  const directory = packagesDirectory(releases);
  const inTurn = createLanes();
  const write = (file: string, bytes: Uint8Array | string) => inTurn(file, () => writeDurably(file, bytes, 0o600));

  return {
    inTurn,

    /** Creates the directory of a finished or an unfinished package, and marks it as used. */
    async open(name: Digest | { readonly draft: string }): Promise<string> {
      const place = typeof name === 'string' ? placeOf(directory, name) : join(directory, name.draft);
      await mkdir(place, { recursive: true, mode: 0o700 });
      await utimes(place, clock.wallMs() / 1_000, clock.wallMs() / 1_000);
      return place;
    },

    put: (place: string, bytes: Uint8Array): Promise<void> => write(placeOf(place, digestBytes(bytes)), bytes),

    move: (from: string, place: string, digest: Digest): Promise<void> => rename(from, placeOf(place, digest)),

    hold: (place: string, repository: string, referrers: readonly OciDescriptor[]): Promise<void> =>
      write(join(place, HELD), canonicalJson({ schema: 'idunn.held-package/v1', repository, referrers })),

    /**
     * Whether the blob is stored and matches its digest. If another package has the blob, it is hard-linked instead of
     * fetched again.
     */
    async has(place: string, { digest }: OciDescriptor): Promise<boolean> {
      const file = placeOf(place, digest);
      const isIntact = async (): Promise<boolean> => (await digestFile(file).catch(absentAsNull)) === digest;
      if (await isIntact()) return true;
      await rm(file, { force: true });
      for (const other of await namesIfDirectory(directory)) {
        if ((await link(placeOf(join(directory, other), digest), file).catch(absentAsNull)) === null) continue;
        if (await isIntact()) return true;
        await rm(file);
      }
      return false;
    },

    /** Keeps the package as long as this release exists. */
    usedBy: (digest: Digest, release: Digest | 'push'): Promise<void> =>
      writeFile(join(placeOf(directory, digest), USED_BY + release.replace('sha256:', '')), ''),

    /** The daemon keeps checking a package's trust as long as a remote machine keeps a release of it. */
    usedElsewhere: (digest: Digest, release: Digest): Promise<void> =>
      writeFile(join(placeOf(directory, digest), USED_ELSEWHERE + release.replace('sha256:', '')), ''),

    async goneElsewhere(release: Digest): Promise<void> {
      const mark = USED_ELSEWHERE + release.replace('sha256:', '');
      for (const name of await namesIfDirectory(directory)) await rm(join(directory, name, mark), { force: true });
    },

    /** Ties a package that was lost and pulled again to the releases of its build, as before. */
    async usedByReleasesOf(digest: Digest, build: Digest): Promise<void> {
      for (const name of (await namesIfDirectory(releases)).filter((one) => isDigest(`sha256:${one}`))) {
        const record = await readFile(join(releases, name, RECORD), 'utf8').catch(() => '');
        if (record.includes(`"build":"${build}"`))
          await writeFile(join(placeOf(directory, digest), USED_BY + name), '');
      }
    },

    async sweep(): Promise<void> {
      const held = await namesIfDirectory(directory);
      const installed = new Set(held.length === 0 ? [] : await namesIfDirectory(releases));
      for (const place of held.map((name) => join(directory, name))) {
        const files = await namesIfDirectory(place);
        if (files.some((name) => name.startsWith(USED_ELSEWHERE))) continue;
        const users = files.filter((name) => name.startsWith(USED_BY));
        if (users.some((name) => installed.has(name.slice(USED_BY.length)))) continue;
        const usedMs = (await stat(place).catch(absentAsNull))?.mtimeMs ?? 0;
        const isWaiting = users.length === 0 || files.some((name) => UNFINISHED.test(name));
        if (clock.wallMs() - usedMs > (isWaiting ? KEEP_MS.waiting : KEEP_MS.used)) await removeTree(place);
      }
    },
  };
}
