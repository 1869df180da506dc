import { type FileHandle, stat } from 'node:fs/promises';
import { buffer } from 'node:stream/consumers';
import type { Evidence } from '@idunn/kernel';
import { fileChunks } from '@idunn/kernel/helper';
import { type BlobBucket, KEYS, type Listed } from '@idunn/region';
import { must } from '../copies/attempt.ts';
import { chainTo, isFull, nameOf, spanOf } from './chain.ts';
import { type Bytes, Damaged, HEAD_BYTES, openPiece, type Page, type PieceHead, type Span } from './piece.ts';
import { needRoom } from './room.ts';

export interface StoredPiece extends Span, Listed {
  /** The approximate time when the piece's last change was stored. */
  readonly timeMs: number;
}

/** Up to `pieces` pieces of at most `mostBytes` each are prefetched. */
const AHEAD = { pieces: 16, mostBytes: 262_144 } as const;
/** A larger upload reports its progress. */
const COUNTED_BYTES = 8 * 1_048_576;

/** Sync after this many bytes, because one sync of gigabytes would stall every commit on the same disk for seconds. */
const UNSYNCED_BYTES = 16 * 1_048_576;

function seenOf<T>(evidence: Evidence<T>): T | null {
  if (evidence.kind === 'unknown') throw new Error(evidence.because);
  return evidence.kind === 'seen' ? evidence.value : null;
}

/** The pieces of one database under one stamp, in the bucket. Every method throws on failure. */
export class PieceShelf {
  readonly bucket: BlobBucket;
  readonly prefix: string;

  constructor(bucket: BlobBucket, store: { readonly service: string; readonly id: string }, stamp: number) {
    this.bucket = bucket;
    this.prefix = `${KEYS.data(store.service, stamp)}db/${store.id}/`;
  }

  async list(only?: Span): Promise<readonly StoredPiece[]> {
    const listed = seenOf(await this.bucket.list(this.prefix + (only === undefined ? '' : nameOf(only)))) ?? [];
    return listed.flatMap((object) => {
      const span = spanOf(object.key.slice(this.prefix.length));
      return span === null
        ? []
        : { ...object, from: span.from, to: span.to, timeMs: span.mergedMs ?? object.modifiedMs };
    });
  }

  async chain(from: number, to: number): Promise<readonly StoredPiece[]> {
    const chain = chainTo(await this.list(), from, to);
    if (chain === null) throw new Error(`the pieces under ${this.prefix} do not lead to position ${to}`);
    return chain;
  }

  async head(piece: StoredPiece): Promise<PieceHead> {
    const bytes = seenOf(await this.bucket.download(piece.key, [0, HEAD_BYTES - 1]));
    if (bytes === null) throw new Error(`${piece.key} has gone`);
    await using opened = await openPiece(bytes);
    return opened.head;
  }

  /** The piece that follows `position`, asked for by its name; `null` when there is none. */
  async next(position: number, signal: AbortSignal): Promise<Bytes | null> {
    const key = this.prefix + nameOf({ from: position, to: position + 1 });
    return seenOf(await this.bucket.download(key, undefined, signal));
  }

  /** The bytes of these pieces, in their order. */
  async *read(pieces: readonly StoredPiece[], signal: AbortSignal): AsyncIterable<readonly [StoredPiece, Bytes]> {
    const stream = async ({ key }: StoredPiece): Promise<AsyncIterable<Uint8Array>> => {
      const bytes = seenOf(await this.bucket.download(key, undefined, signal));
      if (bytes === null) throw new Error(`${key} has gone`);
      return bytes;
    };
    const ahead = new Map<StoredPiece, Promise<Bytes>>();
    for (const [at, piece] of pieces.entries()) {
      signal.throwIfAborted();
      for (const small of pieces.slice(at, at + AHEAD.pieces)) {
        if (small.bytes > AHEAD.mostBytes || ahead.has(small)) continue;
        const bytes = stream(small).then(async (chunks) => [await buffer(chunks)]);
        bytes.catch(() => {}); // It is thrown in its turn.
        ahead.set(small, bytes);
      }
      yield [piece, await (ahead.get(piece) ?? stream(piece))];
      ahead.delete(piece);
    }
  }

  async store(name: string, file: string, signal: AbortSignal, progress?: (share: number) => void): Promise<void> {
    const { size } = await stat(file);
    async function* counted(): AsyncIterable<Uint8Array> {
      let readBytes = 0;
      for await (const chunk of fileChunks(file, { highWaterMark: 1_048_576 })) {
        readBytes += chunk.length;
        progress?.(readBytes / size);
        yield chunk;
      }
    }
    signal.throwIfAborted();
    const content = progress !== undefined && size > COUNTED_BYTES ? counted() : { file };
    must(await this.bucket.upload(this.prefix + name, content, signal));
  }

  async remove(pieces: readonly StoredPiece[]): Promise<void> {
    if (pieces.length > 0) must(await this.bucket.remove(pieces.map(({ key }) => key)));
  }
}

/** Writes the pages of a piece into a database file. Idempotent. */
export async function applyPiece(file: FileHandle, span: Span, bytes: Bytes, signal: AbortSignal): Promise<void> {
  await using piece = await openPiece(bytes);
  const { head, pages } = piece;
  if (head.from !== span.from || head.to !== span.to) throw new Damaged(`the piece ${nameOf(span)} holds another`);
  let unsyncedBytes = 0;
  for await (const batch of pages) {
    signal.throwIfAborted();
    if (isFull(head) && batch.length < head.pages) await needRoom(file);
    for (const run of runsOf(batch)) {
      const buffers = run.map((page) => page.bytes);
      const { bytesWritten } = await file.writev(buffers, ((run[0]?.number ?? 0) - 1) * head.pageBytes);
      if (bytesWritten !== run.length * head.pageBytes) throw new Error('the disk is full');
    }
    unsyncedBytes += batch.length * head.pageBytes;
    if (unsyncedBytes < UNSYNCED_BYTES) continue;
    await file.datasync();
    unsyncedBytes = 0;
  }
  await file.truncate(head.pages * head.pageBytes);
}

function runsOf(batch: readonly Page[]): readonly (readonly Page[])[] {
  const runs: Page[][] = [];
  for (const page of batch.toSorted((a, b) => a.number - b.number)) {
    const run = runs.at(-1);
    if (run?.at(-1)?.number === page.number - 1) run.push(page);
    else runs.push([page]);
  }
  return runs;
}
