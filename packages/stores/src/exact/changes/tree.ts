// Reads the entries and blocks of a still tree.
import { lstatSync, readdirSync, readlinkSync, readSync, type Stats } from 'node:fs';
import { OUTSIDE } from '../../outside/names.ts';
import { metadataOf } from '../metadata.ts';
import { bytesOf, type RawPath } from '../names.ts';
import { BLOCK_BYTES, type ListedTreeEntry } from './format.ts';
import { digestOf } from './segment.ts';

const CHUNK_BLOCKS = 64;
const chunk = Buffer.allocUnsafe(CHUNK_BLOCKS * BLOCK_BYTES);

export interface SeenEntry {
  readonly path: RawPath;
  readonly file: Buffer;
  readonly status: Stats;
  /** An earlier name of the same file. */
  readonly firstName: RawPath | undefined;
}

/** Looks at the entries of one tree. Each walk must first ask for them in the same order. */
export class TreeReader {
  readonly #top: RawPath;
  readonly #firstNames = new Map<number, RawPath>();

  constructor(top: RawPath) {
    this.#top = top;
  }

  /** Returns `null` for what no copy keeps, such as a socket. */
  look(path: RawPath): SeenEntry | null {
    const file = bytesOf(this.#top + path);
    const status = lstatSync(file);
    if (status.isSocket() || status.isBlockDevice() || status.isCharacterDevice()) return null;
    const hasNames = status.isFile() && status.nlink > 1;
    const firstName = hasNames ? this.#firstNames.get(status.ino) : undefined;
    if (hasNames && firstName === undefined) this.#firstNames.set(status.ino, path);
    return { path, file, status, firstName: firstName === path ? undefined : firstName };
  }

  /** Yields a directory's entries one by one. Holding all of a large directory would take 2 KB for each. */
  *inside(directory: RawPath): Generator<SeenEntry> {
    for (const name of readdirSync(bytesOf(this.#top + directory), 'latin1').toSorted()) {
      // Storage that Idunn does not own stays on its machine. Another one may have other files at that path.
      if (directory === '' && name === OUTSIDE) continue;
      const seen = this.look(`${directory}/${name}`);
      if (seen !== null) yield seen;
    }
  }
}

export function entryOf({ file, status, firstName }: SeenEntry): ListedTreeEntry {
  if (firstName !== undefined) return { kind: 'link', size: 0, uid: 0, gid: 0, mode: 0, mtimeMs: 0, target: firstName };
  const { attributes, ...metadata } = metadataOf(file, status);
  const common = { ...metadata, ...(attributes.size > 0 && { attributes: [...attributes] }) };
  if (status.isFile()) return { kind: 'file', size: status.size, ...common };
  if (status.isSymbolicLink()) return { kind: 'symlink', size: 0, ...common, target: readlinkSync(file, 'latin1') };
  return { kind: status.isDirectory() ? 'directory' : 'fifo', size: 0, ...common };
}

/**
 * Reads the blocks from `first` up to `end`, and fills what lies past `size` with zeros. The bytes are valid only
 * during the call of `onBlock`.
 */
export function readBlocks(
  descriptor: number,
  { first, end, size }: Readonly<{ first: number; end: number; size: number }>,
  onBlock: (block: number, digest: bigint, bytes: Buffer) => void,
): void {
  for (let start = first; start < end; start += CHUNK_BLOCKS) {
    const [count, position] = [Math.min(CHUNK_BLOCKS, end - start), start * BLOCK_BYTES];
    const length = readSync(descriptor, chunk, 0, Math.min(count * BLOCK_BYTES, size - position), position);
    chunk.fill(0, length, count * BLOCK_BYTES);
    for (let offset = 0; offset < count; offset++) {
      const bytes = chunk.subarray(offset * BLOCK_BYTES, (offset + 1) * BLOCK_BYTES);
      onBlock(start + offset, digestOf(bytes), bytes);
    }
  }
}
