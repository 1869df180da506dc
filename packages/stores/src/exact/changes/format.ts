// The bytes of lists and packs. Everything is compressed by Zstandard, and sealed by AES-256-GCM.
//
// A pack is one sealed run of blocks. A list is `MAGIC`, and then frames that each begin with their length. The first
// frame is the header, sealed with the caller's key. It holds the key of the other frames, which are arrays of records.
import { createCipheriv, createDecipheriv, hash, randomBytes } from 'node:crypto';
import { constants, zstdCompressSync, zstdDecompressSync } from 'node:zlib';
import type { RawPath } from '../names.ts';

export const BLOCK_BYTES = 4_096;
/** A file's blocks are listed in segments of this many, so that a change to a huge file touches only a part. */
export const SEGMENT_BLOCKS = 4_096;
export const PACK_BLOCKS = 2_048;
/** The header of a list lies within this many bytes. */
export const HEADER_BYTES = 2_048;

const MAGIC = Buffer.from('idunn.changes/v1');
const [NONCE_BYTES, TAG_BYTES, LENGTH_BYTES] = [12, 16, 4];
const FRAME_CHARACTERS = 1_024 ** 2;

export interface ListedTreeEntry {
  /** A `link` is a further name of the file at `target`. */
  readonly kind: 'directory' | 'file' | 'symlink' | 'fifo' | 'link';
  readonly size: number;
  readonly uid: number;
  readonly gid: number;
  readonly mode: number;
  readonly mtimeMs: number;
  readonly attributes?: readonly (readonly [name: string, base64: string])[];
  readonly target?: RawPath;
}

/** Blocks of a segment that lie in a row in one pack. Without a pack, they are zeros. */
export type BlockRun = readonly [first: number, count: number, pack: string | null, index: number];

/** A path is empty for the top, and otherwise begins with a slash. */
export type ListRecord =
  | readonly ['pack', name: string, key: string, blocks: number]
  | readonly ['entry', path: RawPath, entry: ListedTreeEntry]
  /** In a full list, the segment's other blocks are zeros. Otherwise they stay. */
  | readonly ['blocks', path: RawPath, segment: number, runs: readonly BlockRun[]]
  | readonly ['remove', path: RawPath];

export interface ListHeader {
  readonly series: number;
  readonly position: number;
  /** The position of the last full list, which may be this one. */
  readonly base: number;
  /** Tells that full list from any other. If a store loses its newest lists, their positions are used again. */
  readonly baseId: string;
  /** The list has all that was written before this time. */
  readonly untilMs: number;
  readonly label?: string | undefined;
}

export const newKey = (): string => randomBytes(32).toString('base64');

/** Tells keys apart, and reveals nothing of them. */
export const nameOfKey = (key: string): string => hash('sha256', key, 'base64url').slice(0, 16);

/** `place` is authenticated too, so that the frames of a list cannot change places. */
export function seal(plain: Uint8Array, key: string, place = ''): Buffer {
  const nonce = randomBytes(NONCE_BYTES);
  const cipher = createCipheriv('aes-256-gcm', Buffer.from(key, 'base64'), nonce).setAAD(Buffer.from(place));
  const packed = zstdCompressSync(plain, { params: { [constants.ZSTD_c_compressionLevel]: 1 }, chunkSize: 262_144 });
  return Buffer.concat([nonce, cipher.update(packed), cipher.final(), cipher.getAuthTag()]);
}

/** Returns `null` if the bytes are damaged, or sealed with another key. */
export function unseal(sealed: Buffer, key: string, place = ''): Buffer | null {
  try {
    const decipher = createDecipheriv('aes-256-gcm', Buffer.from(key, 'base64'), sealed.subarray(0, NONCE_BYTES));
    decipher.setAAD(Buffer.from(place)).setAuthTag(sealed.subarray(-TAG_BYTES));
    const packed = decipher.update(sealed.subarray(NONCE_BYTES, -TAG_BYTES));
    decipher.final();
    return zstdDecompressSync(packed, { chunkSize: 262_144 });
  } catch {
    return null;
  }
}

function frame(text: string, key: string, place: number): Buffer {
  const sealed = seal(Buffer.from(text), key, String(place));
  const length = Buffer.alloc(LENGTH_BYTES);
  length.writeUInt32BE(sealed.length);
  return Buffer.concat([length, sealed]);
}

/** Yields the bytes of a list. `records` are JSON texts. An empty frame marks the end. */
export function* encodeList(header: ListHeader, records: Iterable<string>, key: string): Generator<Buffer> {
  const ownKey = newKey();
  yield Buffer.concat([MAGIC, frame(JSON.stringify({ ...header, key: ownKey }), key, 0)]);
  let [batch, characters, place]: [string[], number, number] = [[], 0, 1];
  for (const record of records) {
    batch.push(record);
    characters += record.length;
    if (characters < FRAME_CHARACTERS) continue;
    yield frame(`[${batch.join()}]`, ownKey, place++);
    [batch, characters] = [[], 0];
  }
  if (batch.length > 0) yield frame(`[${batch.join()}]`, ownKey, place++);
  yield frame('[]', ownKey, place);
}

function* framesOf(list: Buffer): Generator<Buffer> {
  if (!list.subarray(0, MAGIC.length).equals(MAGIC)) throw new Error('a list is damaged, or of a later Idunn');
  for (let offset = MAGIC.length; offset + LENGTH_BYTES <= list.length;) {
    const start = offset + LENGTH_BYTES;
    offset = start + list.readUInt32BE(offset);
    yield list.subarray(start, offset);
  }
}

function openHeader(list: Buffer, keys: readonly string[]): ListHeader & { readonly key: string } {
  const [sealed = Buffer.alloc(0)] = framesOf(list);
  for (const key of keys) {
    const plain = unseal(sealed, key, '0');
    if (plain !== null) return JSON.parse(plain.toString());
  }
  throw new Error('a list is damaged, or encrypted with a key that this machine does not have');
}

/** Reads a header from the first `HEADER_BYTES` of a list. */
export function readHeader(list: Buffer, keys: readonly string[]): ListHeader {
  const { key: _, ...header } = openHeader(list, keys);
  return header;
}

export function* recordsOf(list: Buffer, keys: readonly string[]): Generator<ListRecord> {
  const { key, position } = openHeader(list, keys);
  let place = 1;
  for (const sealed of [...framesOf(list)].slice(1)) {
    const plain = unseal(sealed, key, String(place++));
    if (plain === null) break;
    const records: readonly ListRecord[] = JSON.parse(plain.toString());
    if (records.length === 0) return;
    yield* records;
  }
  throw new Error(`the list ${position} is damaged`);
}

/** The packs that a full list needs. It names them first. */
export function packsOfList(list: Buffer, keys: readonly string[]): readonly string[] {
  const names: string[] = [];
  for (const [kind, name] of recordsOf(list, keys)) {
    if (kind !== 'pack') break;
    names.push(name);
  }
  return names;
}
