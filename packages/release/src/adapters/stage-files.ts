import { chmodSync, lchownSync, lstatSync, lutimesSync, mkdirSync, readdirSync, renameSync, type Stats } from 'node:fs';
import { dirname } from 'node:path';
import type { ArtifactFile } from '@idunn/config';
import type { Digest } from '@idunn/kernel';
import type { StageFilesPort } from '../ports/stage-port.ts';
import { isErrno, removeTree, unlessAbsent } from './files.ts';
import { eachInTurn, giveWay } from './give-way.ts';
import { isWorthSharing } from './install-files.ts';
import { walk } from './walk.ts';

/** A file as Idunn wrote it. Whatever a step does to its contents, mode, links or attributes changes the ctime. */
export type WrittenFile = Pick<Stats, 'ino' | 'ctimeMs' | 'mtimeMs'> &
  Pick<ArtifactFile, 'digest' | 'bytes' | 'executable'>;

/** The files of the last stage that no step touched. */
export interface SpareFiles {
  readonly tree: string;
  readonly files: ReadonlyMap<string, WrittenFile>;
}

const isUntouched = (written: WrittenFile | undefined, stats: Stats): written is WrittenFile =>
  written?.ino === stats.ino &&
  written.ctimeMs === stats.ctimeMs &&
  written.mtimeMs === stats.mtimeMs &&
  written.bytes === stats.size &&
  stats.nlink === 1;

/** Knows which files of a stage's tree are still as Idunn wrote them. Paths are relative to the tree. */
export class StageFiles implements StageFilesPort {
  readonly #tree: string;
  readonly #spare: SpareFiles | null;
  readonly #begunMs: number;
  readonly #keepsTimes: boolean;
  readonly #written = new Map<string, WrittenFile>();
  readonly #links = new Map<string, string>();

  /** With `keepsTimes`, an unchanged file keeps its mtime, as in a Git clone, so BuildKit does not read it again. */
  constructor(tree: string, spare: SpareFiles | null, begunMs: number, keepsTimes = false) {
    this.#keepsTimes = keepsTimes;
    this.#tree = tree;
    this.#spare = spare;
    this.#begunMs = begunMs;
  }

  hasSpare({ path, digest, executable, link }: ArtifactFile): boolean {
    const spare = this.#spare?.files.get(path);
    return link === undefined && spare?.digest === digest && spare.executable === executable;
  }

  /**
   * Moves a file from the last stage to `to`, if its fingerprint shows that it is unchanged. Returns whether it did.
   */
  moves(file: ArtifactFile, to: string): boolean {
    if (this.#spare === null || !this.hasSpare(file)) return false;
    const from = `${this.#spare.tree}/${file.path}`;
    try {
      if (!isUntouched(this.#spare.files.get(file.path), lstatSync(from))) return false;
      renameSync(from, to);
      return true;
    } catch (error) {
      if (isErrno(error)) return false;
      throw error;
    }
  }

  async fill(files: readonly ArtifactFile[]): Promise<boolean> {
    const directories = new Set(['.']);
    // Creates a directory and its parents. Returns false if something else is in the way, because a link there could
    // lead anywhere on the host (I11).
    const ensureDirectory = (path: string): boolean => {
      if (directories.has(path)) return true;
      if (!ensureDirectory(dirname(path))) return false;
      const stats = lstatSync(`${this.#tree}/${path}`, { throwIfNoEntry: false });
      if (stats === undefined) mkdirSync(`${this.#tree}/${path}`, 0o755);
      else if (!stats.isDirectory()) return false;
      directories.add(path);
      return true;
    };
    let allMoved = true;
    await eachInTurn(files, (file) => {
      allMoved &&= ensureDirectory(dirname(file.path)) && this.moves(file, `${this.#tree}/${file.path}`);
      if (allMoved && this.#keepsTimes) this.note(file, `${this.#tree}/${file.path}`);
      else if (allMoved) this.add(file);
    });
    return allMoved;
  }

  /** All files of the source get one timestamp, so that `make` cannot tell a moved file from a written one. */
  add(file: ArtifactFile): void {
    const at = `${this.#tree}/${file.path}`;
    lutimesSync(at, this.#begunMs / 1_000, this.#begunMs / 1_000);
    this.note(file, at);
  }

  /** Takes the fingerprint of a file that Idunn has just written or moved to `at`. */
  note(file: ArtifactFile, at: string): void {
    if (file.link === undefined) this.#note(file.path, file, lstatSync(at));
    else this.#links.set(file.path, file.link);
  }

  digestOf(path: string, stats: Stats): Digest | null {
    const written = this.#written.get(path);
    return isUntouched(written, stats) ? written.digest : null;
  }

  readonly changeOwner: StageFilesPort['changeOwner'] = (at, { uid, gid }) => {
    const path = at.toString().slice(this.#tree.length + 1);
    const written = this.#written.get(path);
    const isIntact = written !== undefined && isUntouched(written, lstatSync(at));
    lchownSync(at, uid, gid);
    if (isIntact) this.#note(path, written, lstatSync(at));
  };

  /**
   * Drops the fingerprints with the newest ctime. The kernel's clock moves in ticks, so a change within that same tick
   * might not change the ctime.
   */
  forgetNewest(): void {
    let newestMs = 0;
    for (const { ctimeMs } of this.#written.values()) newestMs = Math.max(newestMs, ctimeMs);
    for (const [path, { ctimeMs }] of this.#written) if (ctimeMs === newestMs) this.#written.delete(path);
  }

  /** Whether metadata alone proves that a large tree holds what was staged, and nothing else. */
  async isExact(): Promise<boolean> {
    if (!isWorthSharing(this.#written)) return false;
    let intact = 0;
    const entries = await walk(this.#tree, (path, stats) => {
      if (this.digestOf(path, stats) !== null) intact += 1;
    });
    const filesAndLinks = entries.filter(({ kind }) => kind !== 'directory');
    intact += filesAndLinks.filter(
      (entry) => entry.kind === 'link' && this.#links.get(entry.path) === entry.target,
    ).length;
    return intact === filesAndLinks.length && intact === this.#written.size + this.#links.size;
  }

  /** Deletes all that the steps made or touched, and returns the rest. Returns `null` if too little is left. */
  async prune(): Promise<SpareFiles | null> {
    if (!isWorthSharing(this.#written)) return null;
    const directories = new Set(['.']);
    for (const path of this.#written.keys()) {
      for (let above = dirname(path); !directories.has(above); above = dirname(above)) directories.add(above);
    }
    const files = new Map<string, WrittenFile>();
    const visit = async (path: string): Promise<void> => {
      await giveWay();
      const at = path === '.' ? this.#tree : `${this.#tree}/${path}`;
      // `lstat` misses a name that is not UTF-8, so that file stays. No build asks for it, and the next deletes it.
      const stats = unlessAbsent(() => lstatSync(at));
      const written = this.#written.get(path);
      if (stats === null) return;
      if (isUntouched(written, stats)) files.set(path, written);
      else if (stats.isDirectory() && directories.has(path)) {
        if ((stats.mode & 0o700) !== 0o700) chmodSync(at, 0o700);
        for (const name of readdirSync(at)) await visit(path === '.' ? name : `${path}/${name}`);
      } else await removeTree(at);
    };
    await visit('.');
    return isWorthSharing(files) ? { tree: this.#tree, files } : null;
  }

  #note(path: string, { digest, bytes, executable }: Omit<ArtifactFile, 'path'>, stats: Stats): void {
    const { ino, ctimeMs, mtimeMs } = stats;
    this.#written.set(path, { ino, ctimeMs, mtimeMs, digest, bytes, executable });
  }
}
