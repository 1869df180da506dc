import { createReadStream, readSync } from 'node:fs';
import { open, stat } from 'node:fs/promises';
import type { DatabaseVerdict } from '@idunn/kernel';
import { fileChunks } from '@idunn/kernel/helper';
import { judgeDatabase, openDatabase } from '@idunn/kernel/state-files';
import { openPiece, type Page, type Pages } from './piece.ts';

export interface Check {
  readonly kind: 'check';
  readonly file: string;
  /** Removes Idunn's mark, for use outside the region. */
  readonly unmarks?: boolean;
  /** True for a background check that nothing waits for. */
  readonly isRoutine?: boolean;
}

export interface Comparison {
  readonly kind: 'compare-database' | 'compare-piece';
  /** A restored copy. */
  readonly file: string;
  /** A database that is not in use, or a full snapshot of one. */
  readonly source: string;
}

const WAIT_MS = 5_000;
const READ_BYTES = 1_048_576;

/** Checks a database file for damage. This blocks and opens the database, so it runs in a separate process. */
export function verdictOf({ file, unmarks }: Check): DatabaseVerdict {
  const verdict = judgeDatabase(file, 'quick', true);
  if (verdict.kind === 'damaged' || unmarks !== true) return verdict;
  using database = openDatabase(file, 0);
  database.exec('DROP TABLE IF EXISTS idunn_mark');
  return verdict;
}

/**
 * Describes how a restored copy differs from its source, or returns `null` if they are equal. Like `verdictOf`, it runs
 * in a separate process.
 */
export async function differenceOf(orders: Comparison): Promise<string | null> {
  switch (orders.kind) {
    case 'compare-piece': {
      await using piece = await openPiece(fileChunks(orders.source));
      return await difference(orders.file, piece.head.pages * piece.head.pageBytes, piece.pages);
    }
    case 'compare-database': {
      const pageBytes = checkpointed(orders.source);
      return difference(orders.file, (await stat(orders.source)).size, pagesOf(orders.source, pageBytes));
    }
  }
}

/** Has SQLite checkpoint the log into the file, and returns the page size. */
function checkpointed(path: string): number {
  using database = openDatabase(path, WAIT_MS);
  const pageBytes = Number(database.prepare('PRAGMA page_size').get()?.['page_size']);
  if (database.prepare('PRAGMA wal_checkpoint(TRUNCATE)').get()?.['busy'] !== 0) throw new Error(`${path} is in use`);
  return pageBytes;
}

async function* pagesOf(path: string, pageBytes: number): Pages {
  let number = 0;
  for await (const chunk of createReadStream(path, { highWaterMark: READ_BYTES }) as AsyncIterable<Buffer>) {
    const batch: Page[] = [];
    for (let at = 0; at < chunk.length; at += pageBytes) {
      batch.push({ number: ++number, bytes: chunk.subarray(at, at + pageBytes) });
    }
    yield batch;
  }
}

async function difference(copy: string, bytes: number, pages: Pages): Promise<string | null> {
  await using file = await open(copy, 'r');
  const { size } = await file.stat();
  if (size !== bytes) return `the copy has ${size} bytes, the database ${bytes}`;
  let differing = 0;
  let first = Number.POSITIVE_INFINITY;
  for await (const batch of pages) {
    for (const page of batch) {
      const copied = Buffer.allocUnsafe(page.bytes.length);
      readSync(file.fd, copied, 0, copied.length, (page.number - 1) * copied.length);
      if (copied.equals(page.bytes)) continue;
      differing += 1;
      first = Math.min(first, page.number);
    }
  }
  return differing === 0 ? null : `${differing} of its pages differ, first page ${first}`;
}
