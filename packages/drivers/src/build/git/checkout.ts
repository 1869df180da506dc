import { isUtf8 } from 'node:buffer';
import { createHash } from 'node:crypto';
import { constants } from 'node:fs';
import { mkdir, open, symlink } from 'node:fs/promises';
import { dirname, join } from 'node:path';
import { digestBytes, type Outcome, ok, refusal, refused } from '@idunn/kernel';
import { giveWay, SMALL_FILE_BYTES, staysInside, type TreeListener, writeSmall } from '@idunn/release';
import { BatchReader, parseHeader } from './batch.ts';
import { isLfsPointer, LFS_POINTER_LIMIT_BYTES } from './lfs.ts';
import type { TreeEntry } from './listing.ts';
import { formatOf } from './objects.ts';

const LINK_LIMIT_BYTES = 4_096;
/** Maximum number of paths that one refusal lists. The rest are only counted. */
const NAMED_LIMIT = 20;
const MODES = { '100644': 0o644, '100755': 0o755 } as const;
const NEW_FILE = constants.O_WRONLY | constants.O_CREAT | constants.O_EXCL | constants.O_NOFOLLOW;

/**
 * Builds a stage's tree from one repository, or several with submodules. Symlinks are created last, so that no file is
 * written through one.
 */
export class Checkout {
  readonly #tree: string;
  readonly #lfsPointers: 'refuse' | 'keep';
  readonly #made: Set<string>;
  readonly #links = new Map<string, string>();
  readonly #pointers: string[] = [];
  readonly #listener: TreeListener | undefined;
  readonly #linkBlobs = new Map<string, string>();

  constructor(tree: string, lfsPointers: 'refuse' | 'keep', listener?: TreeListener) {
    this.#listener = listener;
    this.#tree = tree;
    this.#lfsPointers = lfsPointers;
    this.#made = new Set([tree]);
  }

  /**
   * Writes each blob as it comes from `cat-file --batch`, byte for byte: no filter, no line-ending conversion. Nothing
   * is made before the first blob has come.
   */
  async copy(stdout: AsyncIterable<Buffer>, entries: readonly TreeEntry[]): Promise<Outcome<'copied'>> {
    const reader = new BatchReader(stdout);
    for (const { id, mode, path } of entries) {
      const header = parseHeader(await reader.line());
      if (header === null || header.type !== 'blob' || header.id !== id) {
        return refused(refusal('source-unreachable', `The object cache has no blob ${id} for ${path}.`));
      }
      const { bytes } = header;
      const file = join(this.#tree, path);
      const hashes = this.#listener && {
        blob: createHash(formatOf(id)).update(`blob ${bytes}\0`),
        file: createHash('sha256'),
      };
      const hashed = (part: Buffer): Buffer => {
        hashes?.blob.update(part);
        hashes?.file.update(part);
        return part;
      };
      if (mode === '120000') {
        if (bytes > LINK_LIMIT_BYTES) return leaves(path, 'a target that is too long');
        const target = hashed(await reader.whole(bytes));
        if (bytes === 0 || !isUtf8(target) || target.includes(0)) return leaves(path, 'nothing that a link can hold');
        this.#links.set(path, target.toString('utf8'));
        this.#linkBlobs.set(path, id);
      } else {
        await this.#directory(dirname(file));
        if (bytes > SMALL_FILE_BYTES) await writeBlob(file, MODES[mode], reader.bytes(bytes), hashed);
        else {
          const whole = hashed(await reader.whole(bytes));
          if (this.#lfsPointers === 'refuse' && bytes <= LFS_POINTER_LIMIT_BYTES && isLfsPointer(whole)) {
            this.#pointers.push(path);
          }
          await giveWay();
          writeSmall(file, whole, MODES[mode]);
        }
      }
      // I2: verify the blob against its id, because the object cache is not trusted.
      if (hashes !== undefined && hashes.blob.digest('hex') !== id) {
        return refused(refusal('stage-mismatch', `The object cache returned the wrong content for ${path}.`));
      }
      if (hashes !== undefined && mode !== '120000') {
        const digest = `sha256:${hashes.file.digest('hex')}` as const;
        this.#listener?.staged({ path, digest, bytes, executable: mode === '100755' }, id);
      }
      // Skip the newline after the blob.
      await reader.skip(1);
    }
    return ok('copied');
  }

  /** Returns the symlinks that point outside the tree. The caller removes them after checking the tree's id. */
  async finish(empty: readonly string[], outsideLinks?: 'omit'): Promise<Outcome<readonly string[]>> {
    if (this.#pointers.length > 0) return pointersRefused(this.#pointers);
    for (const path of empty) await this.#directory(join(this.#tree, path));
    const outside = [...this.#links].filter(([path]) => !staysInside(this.#links, path));
    if (outside[0] !== undefined && outsideLinks !== 'omit') return leaves(...outside[0]);
    for (const path of this.#links.keys()) await this.#directory(dirname(join(this.#tree, path)));
    for (const [path, target] of this.#links) await symlink(target, join(this.#tree, path));
    for (const [path, link] of this.#links) {
      if (outside.some(([other]) => other === path)) continue;
      const file = { path, digest: digestBytes(link), bytes: Buffer.byteLength(link), executable: false, link };
      this.#listener?.staged(file, this.#linkBlobs.get(path) ?? '');
    }
    for (const [path] of outside) this.#listener?.omitted?.(path);
    return ok(outside.map(([path]) => path));
  }

  async #directory(path: string): Promise<void> {
    if (this.#made.has(path)) return;
    await mkdir(path, { recursive: true, mode: 0o755 });
    this.#made.add(path);
  }
}

const leaves = (path: string, target: string): Outcome<never> =>
  refused(refusal('source-link-leaves-tree', `The link ${path} leads to ${target}, outside the tree.`));

function pointersRefused(paths: readonly string[]): Outcome<never> {
  const more = paths.length > NAMED_LIMIT ? ` and ${paths.length - NAMED_LIMIT} more` : '';
  const named = paths.slice(0, NAMED_LIMIT).join(', ');
  return refused(refusal('source-lfs-pointers', `The tree holds pointers in place of large files: ${named}${more}.`));
}

async function writeBlob(
  path: string,
  mode: number,
  bytes: AsyncIterable<Buffer>,
  hashed: (part: Buffer) => Buffer,
): Promise<void> {
  const file = await open(path, NEW_FILE, 0o600);
  try {
    for await (const part of bytes) await file.writeFile(hashed(part));
    await file.chmod(mode);
  } finally {
    await file.close();
  }
}
