import { closeSync, constants, fstatSync, linkSync, lstatSync, openSync, type Stats, unlinkSync } from 'node:fs';
import { mkdir, open, readFile, rm } from 'node:fs/promises';
import { dirname, join } from 'node:path';
import type { ArtifactFile } from '@idunn/config';
import { type Digest, digestBytes, isDigest, parseJsonOrNull } from '@idunn/kernel';
import { digestFile, readSmall } from './files.ts';
import { lastUsed } from './last-used.ts';
import { looksAsSealed } from './windows-tree.ts';

/** A file's metadata from when it had this digest. Every write changes the ctime, and nobody can set it back. */
type Fingerprint = readonly [inode: number, ctimeMs: number, mtimeMs: number, digest: Digest];

/** Beyond this many, the oldest fingerprints of a target are dropped. */
const FINGERPRINTS_LIMIT = 1_000_000;
/** How many targets' fingerprints stay in memory. */
const TARGETS_IN_MEMORY = 4;
/** Limits for the fingerprints that all targets share: their number, and the least size of a hard-linked file. */
const COMMON = { limit: 4_096, fromBytes: 1_048_576 } as const;

/**
 * Caches the digests of the files in one target's releases. A file without a matching fingerprint is read again.
 * Linking and unlinking also change a file's ctime, so this class does both, and renews the fingerprint.
 */
export class Fingerprints {
  readonly #file: string;
  readonly #byInode: Map<number, Fingerprint>;
  /**
   * The fingerprints that all targets share, by device and inode. Without them, one target's link to a layer would make
   * all other targets read it again.
   */
  readonly #common: Map<string, Fingerprint>;
  #releases: readonly Digest[];
  #isSaved = true;
  #saving: Promise<void> = Promise.resolve();

  constructor(file: string, text: string, common = new Map<string, Fingerprint>()) {
    const { releases, files } = (parseJsonOrNull(text) ?? {}) as Record<string, unknown>;
    this.#file = file;
    this.#common = common;
    this.#releases = Array.isArray(releases) ? releases.map(String).filter(isDigest) : [];
    const read: readonly Fingerprint[] = Array.isArray(files) ? (files.filter(Array.isArray) as never) : [];
    this.#byInode = new Map(read.map((fingerprint) => [fingerprint[0], fingerprint]));
  }

  /** The target's releases that may lend files, the newest first. */
  get releases(): readonly Digest[] {
    return this.#releases;
  }

  set releases(releases: readonly Digest[]) {
    this.#releases = releases;
    this.#isSaved = false;
  }

  /** Whether the file has these contents, as far as its metadata alone can prove. */
  proves(stats: Stats, file: ArtifactFile): boolean {
    return this.#digestOf(stats) === file.digest && looksAsSealed(stats, file);
  }

  /**
   * Reads the file, and returns whether it has the sealed contents. The new fingerprint comes from `stats`, which was
   * taken before the read, so the next check detects any write since then.
   */
  async reads(path: string, stats: Stats, file: ArtifactFile): Promise<boolean> {
    if (!looksAsSealed(stats, file)) return false;
    const small = readSmall(path);
    if ((small === null ? await digestFile(path, stats.size) : digestBytes(small)) !== file.digest) return false;
    this.note(stats, file.digest);
    return true;
  }

  note({ dev, ino, ctimeMs, mtimeMs, nlink, size }: Stats, digest: Digest): void {
    const fingerprint: Fingerprint = [ino, ctimeMs, mtimeMs, digest];
    this.#byInode.set(ino, fingerprint);
    this.#isSaved = false;
    if (nlink < 2 || size < COMMON.fromBytes) return;
    if (this.#common.size >= COMMON.limit) this.#common.clear();
    this.#common.set(`${dev}:${ino}`, fingerprint);
  }

  /**
   * Hard-links a file that was just verified with `stats`. Returns false, and leaves no link, if it has changed since.
   */
  link(from: string, to: string, stats: Stats, digest: Digest): boolean {
    linkSync(from, to);
    if (this.#renew(stats, lstatSync(to), digest)) return true;
    unlinkSync(to);
    return false;
  }

  unlink(path: Buffer, stats: Stats): void {
    const digest = stats.nlink > 1 ? this.#digestOf(stats) : null;
    if (this.#byInode.delete(stats.ino)) this.#isSaved = false;
    if (digest === null) return unlinkSync(path);
    // Other links remain, and the unlink changes their ctime. Keep the file open, to read that new ctime.
    const file = openSync(path, constants.O_RDONLY | constants.O_NOFOLLOW | constants.O_NONBLOCK);
    try {
      unlinkSync(path);
      this.#renew(stats, fstatSync(file), digest);
    } finally {
      closeSync(file);
    }
  }

  /** Nothing is synced, and errors are ignored. A lost or torn file only makes the next check slower. */
  save(): Promise<void> {
    this.#saving = this.#saving.then(() => this.#write()).catch(() => {});
    return this.#saving;
  }

  async #write(): Promise<void> {
    if (this.#isSaved) return;
    this.#isSaved = true;
    if (this.#byInode.size === 0) return rm(this.#file, { force: true });
    const files = [...this.#byInode.values()].slice(-FINGERPRINTS_LIMIT);
    await mkdir(dirname(this.#file), { recursive: true, mode: 0o700 });
    const bytes = Buffer.from(JSON.stringify({ releases: this.#releases, files }));
    // Written in place, because freeing the old blocks would wait for the disk.
    await using file = await open(this.#file, constants.O_WRONLY | constants.O_CREAT, 0o600);
    await file.writeFile(bytes);
    await file.truncate(bytes.length);
  }

  #digestOf({ dev, ino, ctimeMs, mtimeMs }: Stats): Digest | null {
    const ofTarget = this.#byInode.get(ino);
    const fingerprint = ofTarget?.[1] === ctimeMs ? ofTarget : this.#common.get(`${dev}:${ino}`);
    return fingerprint?.[1] === ctimeMs && fingerprint[2] === mtimeMs ? fingerprint[3] : null;
  }

  #renew(before: Stats, after: Stats, digest: Digest): boolean {
    const isSame =
      after.ino === before.ino &&
      after.mtimeMs === before.mtimeMs &&
      after.size === before.size &&
      after.mode === before.mode;
    if (isSame) this.note(after, digest);
    return isSame;
  }
}

export const fingerprintsFile = (directory: string, target: string): string =>
  join(directory, `${encodeURIComponent(target)}.json`);

/** Opens the fingerprints of a target. Work that overlaps gets the same object. */
export function fingerprintsIn(directory: string): (target: string) => Promise<Fingerprints> {
  const opened = lastUsed<Promise<Fingerprints>>(TARGETS_IN_MEMORY);
  const common = new Map<string, Fingerprint>();
  const read = async (file: string) => new Fingerprints(file, await readFile(file, 'utf8').catch(() => ''), common);
  return (target) => opened(target, () => read(fingerprintsFile(directory, target)));
}
