import { readdir, rm, stat } from 'node:fs/promises';
import { join } from 'node:path';
import { makePrivate, readNote, writeNote } from '../../copies/notes.ts';
import type { StorePosition } from '../../copies/store-copier.ts';
import { chainTo, isFull, nameOf, spanOf } from '../chain.ts';
import type { Span } from '../piece.ts';
import type { LogPlace } from './log.ts';

/**
 * How far a database's commits have been copied into the spool's pieces. The cursor is durable before any upload, so it
 * is never behind the bucket.
 */
export interface Cursor extends StorePosition {
  /** The copy under an earlier stamp that the pieces build on. */
  readonly base: StorePosition | null;
  /** The boot in which the cursor was written. A power cut may have corrupted the pieces spooled in that boot. */
  readonly boot?: string;
  /** The database file's inode, or `null` if there was no file. */
  readonly inode: string | null;
  /** Where in the log `position` is; `null` when the next piece must be a full one. */
  readonly log: LogPlace | null;
}

export const readCursor = (directory: string): Promise<Cursor | null> => readNote(join(directory, 'cursor.json'));

export const writeCursor = (directory: string, cursor: Cursor): Promise<void> =>
  writeNote(join(directory, 'cursor.json'), cursor);

/** The path of a piece that awaits upload. The file is not synced, so it is not trusted after a reboot. */
export const spooled = (directory: string, span: Span): string => join(directory, 'spool', nameOf(span));

/** Deletes all spooled pieces except those after `stored` up to `position`. */
export async function pruneSpool(directory: string, stored: number, position: number): Promise<void> {
  const spool = join(directory, 'spool');
  await makePrivate(spool);
  for (const name of await readdir(spool)) {
    const to = spanOf(name)?.to ?? 0;
    if (to <= stored || to > position) await rm(join(spool, name), { force: true });
  }
}

/** The files of the spooled change pieces, and their total size. */
export async function changesIn(directory: string): Promise<{ readonly files: string[]; readonly bytes: number }> {
  const spans = (await readdir(join(directory, 'spool'))).flatMap((name) => spanOf(name) ?? []);
  const files = spans.filter((span) => !isFull(span)).map((span) => spooled(directory, span));
  let bytes = 0;
  for (const file of files) bytes += (await stat(file)).size;
  return { files, bytes };
}

export async function dropPieces(files: readonly string[]): Promise<void> {
  for (const file of files) await rm(file, { force: true });
}

/** The pieces that lead from `stored` to `position`; `null` when one is missing. */
export async function waitingIn(directory: string, stored: number, position: number): Promise<readonly Span[] | null> {
  const spans = (await readdir(join(directory, 'spool'))).flatMap((name) => spanOf(name) ?? []);
  return chainTo(spans, stored, position)?.map(({ from, to }) => ({ from, to })) ?? null;
}
