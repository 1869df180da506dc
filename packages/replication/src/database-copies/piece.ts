import { open, rename, rm } from 'node:fs/promises';
import { promisify } from 'node:util';
import { constants, crc32, zstdCompress, zstdDecompress } from 'node:zlib';
import { needRoom } from './room.ts';

/*
 * A piece holds the pages that turn a database at position `from` into the one at position `to`. From 0 it holds all.
 *
 *   head    "IDUNNDB1", page size and page count (u32), from, to and untilMs (f64), CRC-32 of these
 *   blocks  a length (u32), and one Zstandard frame with a checksum: page number (u32) and page, repeated
 *   end     0, and the number of pages in all blocks (u32)
 *
 * Numbers are big-endian. A page appears once, in any order.
 */
const MAGIC = 'IDUNNDB1';
export const HEAD_BYTES = 44;
const BLOCK_BYTES = 1_048_576;
const BLOCK_LIMIT_BYTES = 2 * BLOCK_BYTES;
const PACKING = { params: { [constants.ZSTD_c_compressionLevel]: 1, [constants.ZSTD_c_checksumFlag]: 1 } };
const CHUNK = { chunkSize: 262_144 };

export interface Span {
  readonly from: number;
  readonly to: number;
}

export interface PieceHead extends Span {
  readonly pageBytes: number;
  /** The size of the database at `to`, in pages. 0 if there is no database. */
  readonly pages: number;
  /** The database at `to` contains everything that was committed before this time. */
  readonly untilMs: number;
}

export interface Page {
  /** The page's number. SQLite counts pages from 1. */
  readonly number: number;
  readonly bytes: Buffer;
}

export type Pages = AsyncIterable<readonly Page[]>;
export type Bytes = AsyncIterable<Uint8Array> | Iterable<Uint8Array>;

/** Writes a piece under a temporary name, and renames it when it is whole. */
export async function writePiece(path: string, head: PieceHead, pages: Pages | readonly never[]): Promise<void> {
  const next = `${path}.next`;
  try {
    await writeBlocks(next, head, pages);
    await rename(next, path);
  } catch (error) {
    await rm(next, { force: true });
    throw error;
  }
}

async function writeBlocks(path: string, head: PieceHead, pages: Pages | readonly never[]): Promise<void> {
  await using file = await open(path, 'w', 0o600);
  let block: Buffer[] = [];
  let count = 0;
  const flush = async (): Promise<void> => {
    const packed = await promisify(zstdCompress)(Buffer.concat(block), { ...PACKING, ...CHUNK });
    block = [];
    await file.writeFile(Buffer.concat([u32(packed.length), packed]));
  };
  await file.writeFile(encodeHead(head));
  for await (const batch of pages) {
    for (const { number, bytes } of batch) {
      block.push(u32(number), bytes);
      count += 1;
      if ((block.length / 2) * head.pageBytes < BLOCK_BYTES) continue;
      await needRoom(file);
      await flush();
    }
  }
  if (block.length > 0) await flush();
  await file.writeFile(Buffer.concat([u32(0), u32(count)]));
}

/** A piece is corrupt. */
export class Damaged extends Error {}

export interface OpenPiece extends AsyncDisposable {
  readonly head: PieceHead;
  /** Iterating throws if the piece is corrupt or truncated. */
  readonly pages: Pages;
}

export async function openPiece(source: Bytes): Promise<OpenPiece> {
  const chunks = (async function* () {
    yield* source;
  })();
  let rest: Buffer = Buffer.alloc(0);
  const take = async (length: number): Promise<Buffer> => {
    const parts: Uint8Array[] = [rest];
    for (let have = rest.length; have < length; have += parts.at(-1)?.length ?? 0) {
      const next = await chunks.next();
      if (next.done === true) throw new Damaged('a piece is cut short');
      parts.push(next.value);
    }
    const all = parts.length === 1 ? rest : Buffer.concat(parts);
    rest = all.subarray(length);
    return all.subarray(0, length);
  };
  const close = async (): Promise<void> => {
    // Read the body to its end, so that its connection can be reused.
    if (rest.length === 0) await chunks.next().catch(() => {});
    await chunks.return();
  };
  try {
    const head = decodeHead(await take(HEAD_BYTES));
    return { head, pages: pagesIn(head, take), [Symbol.asyncDispose]: close };
  } catch (error) {
    await close();
    throw error;
  }
}

async function* pagesIn(head: PieceHead, take: (length: number) => Promise<Buffer>): Pages {
  const damaged = (): Error => new Damaged(`the piece that ends at position ${head.to} is damaged`);
  const number = async (): Promise<number> => (await take(4)).readUInt32BE();
  let count = 0;
  for (let length = await number(); length > 0; length = await number()) {
    if (length > BLOCK_LIMIT_BYTES) throw damaged();
    const options = { ...CHUNK, maxOutputLength: BLOCK_LIMIT_BYTES };
    const block = await promisify(zstdDecompress)(await take(length), options).catch(() => null);
    if (block === null || block.length % (4 + head.pageBytes) !== 0) throw damaged();
    const batch: Page[] = [];
    for (let at = 0; at < block.length; at += 4 + head.pageBytes) {
      batch.push({ number: block.readUInt32BE(at), bytes: block.subarray(at + 4, at + 4 + head.pageBytes) });
    }
    if (batch.some((page) => page.number < 1 || page.number > head.pages)) throw damaged();
    count += batch.length;
    yield batch;
  }
  if ((await number()) !== count || (head.from === 0 && count !== head.pages)) throw damaged();
}

function encodeHead({ pageBytes, pages, from, to, untilMs }: PieceHead): Buffer {
  const head = Buffer.alloc(HEAD_BYTES);
  head.write(MAGIC);
  head.writeUInt32BE(pageBytes, 8);
  head.writeUInt32BE(pages, 12);
  for (const [index, value] of [from, to, untilMs].entries()) head.writeDoubleBE(value, 16 + index * 8);
  head.writeUInt32BE(crc32(head.subarray(0, 40)), 40);
  return head;
}

function decodeHead(head: Buffer): PieceHead {
  if (head.toString('latin1', 0, 8) !== MAGIC || head.readUInt32BE(40) !== crc32(head.subarray(0, 40))) {
    throw new Damaged('a piece is damaged, or was written by a later Idunn');
  }
  return {
    pageBytes: head.readUInt32BE(8),
    pages: head.readUInt32BE(12),
    from: head.readDoubleBE(16),
    to: head.readDoubleBE(24),
    untilMs: head.readDoubleBE(32),
  };
}

function u32(value: number): Buffer {
  const bytes = Buffer.allocUnsafe(4);
  bytes.writeUInt32BE(value);
  return bytes;
}

/**
 * A filter that passes each page number up to `pages` once. Given pages from newest to oldest, it keeps the newest
 * version of each.
 */
export function firstOfEach(pages: number): (page: Page) => boolean {
  const passed = new Uint8Array(pages + 1);
  return ({ number }) => {
    if (passed[number] !== 0) return false;
    passed[number] = 1;
    return true;
  };
}
