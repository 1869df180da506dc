import { rename, rm } from 'node:fs/promises';
import { type Digest, refusal, refused } from '@idunn/kernel';
import { isThere, openDatabase } from '@idunn/kernel/state-files';
import { PieceShelf } from '../database-copies/piece-store.ts';
import { chainAt, inspect, restore } from '../database-copies/restore.ts';
import { readMarkRow } from '../database-copies/wal-reader/mark-row.ts';
import { must } from './attempt.ts';
import type { CopiesOptions, MomentRequest, RestoredMoment } from './options.ts';

/**
 * Restores from the highest stamp whose copy reaches back to the requested time, because that history is the one that
 * continued.
 */
export async function restoreMoment(
  { bucket, timers }: CopiesOptions,
  service: string,
  { store, atMs, file }: MomentRequest,
  signal: AbortSignal,
): Promise<RestoredMoment> {
  if (isThere(file)) throw new Error(`${file} exists`);
  const folders = await bucket.folders(`data/${service}/`);
  if (folders.kind === 'unknown') throw new Error(folders.because);
  const stamps = (folders.kind === 'seen' ? folders.value : []).map((name) => Number.parseInt(name, 10));
  for (const stamp of stamps.filter(Number.isInteger).toSorted((a, b) => b - a)) {
    const shelf = new PieceShelf(bucket, { service, id: store }, stamp);
    const found = await chainAt(shelf, atMs);
    if (found === null) continue;
    const next = `${file}.next`;
    try {
      const bytes = await restore(shelf, found.chain, next, signal);
      if (bytes === 0) break;
      const release = releaseIn(next);
      const verdict = await inspect({ kind: 'check', file: next, unmarks: true }, timers, signal);
      if (verdict.kind === 'damaged') throw new Error(`the copy is damaged: ${verdict.because}`);
      await rename(next, file);
      return { stamp, position: found.chain.at(-1)?.to ?? 0, storedMs: found.untilMs, bytes, release };
    } finally {
      await rm(next, { force: true });
    }
  }
  const reason = `The bucket has no copy of ${store} of ${service} from ${new Date(atMs).toISOString()} or before.`;
  return must(refused(refusal('copy-missing', reason)));
}

function releaseIn(file: string): Digest | null {
  using database = openDatabase(file, 0);
  return readMarkRow(database)?.release ?? null;
}
