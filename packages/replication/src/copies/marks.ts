// Reads and writes the mark of a service's local data. The mark says which stamp and release the data belongs to.

import { join } from 'node:path';
import { readPlainFileSync } from '@idunn/kernel';
import { isThere, RESTORED, RESTORING } from '@idunn/kernel/state-files';
import type { Mark } from '@idunn/region';
import type { DatabaseCopier } from '../database-copies/driver.ts';
import { isSameMark } from '../database-copies/wal-reader/mark-row.ts';
import { all } from './attempt.ts';
import { markNoteOf, readNote, writeNote } from './notes.ts';
import { databasesOf, type StorePlaces } from './places.ts';

/** The mark is written to this note first and then to the databases, so that a crash in between is recoverable. */
interface MarkNote {
  readonly mark: Mark;
  /** The marks that the databases had before. */
  readonly before: readonly Mark[];
  /** The stores that existed, by their path. */
  readonly present: readonly string[];
  /** The last `idunn restore` of the state. A restored backup has an old mark, or none. */
  readonly restored: string | null;
}

type Rows = Pick<DatabaseCopier, 'readMark' | 'writeMark'>;

export const readMarkNote = ({ directory }: StorePlaces): Promise<MarkNote | null> => readNote(markNoteOf(directory));

const lastRestore = ({ root }: StorePlaces): string | null =>
  root === null ? null : (readPlainFileSync(join(root, RESTORED), { limitBytes: 1_024 })?.toString('utf8') ?? null);

const readDatabaseMarks = (places: StorePlaces, rows: Rows): Promise<readonly (Mark | null)[]> =>
  all(databasesOf(places).map((store) => rows.readMark(store)));

export async function writeMark(places: StorePlaces, rows: Rows, mark: Mark): Promise<void> {
  const before = (await readDatabaseMarks(places, rows)).filter((row) => row !== null);
  const present = places.stores.map(({ root, path }) => join(root, path)).filter(isThere);
  const note: MarkNote = { mark, before, present, restored: lastRestore(places) };
  await writeNote(markNoteOf(places.directory), note);
  await all(databasesOf(places).map((store) => rows.writeMark(store, mark)));
  // From now on, a database with the earlier mark is stale.
  if (before.some((row) => !isSameMark(mark, row)))
    await writeNote(markNoteOf(places.directory), { ...note, before: [] });
}

/**
 * Returns the mark of the data in the state root, or `null` if that is not the data that was marked. It also finishes
 * an interrupted `writeMark`. While data is being sent under the mark's stamp (`sendingStamp`), anything that the
 * program puts in the root counts as the marked data.
 */
export async function readMark(places: StorePlaces, rows: Rows, sendingStamp?: number): Promise<Mark | null> {
  const note = await readMarkNote(places);
  if (note === null) return null;
  const { root, stores } = places;
  // Throw, because an unmounted disk is indistinguishable from deleted data (I10).
  if (root !== null && !isThere(root) && note.present.length > 0) throw new Error(`${root} is missing`);
  if (root !== null && isThere(join(root, RESTORING))) throw new Error(`a restore is at work in ${root}`);

  const paths = stores.map((store) => join(store.root, store.path));
  const isRestored = lastRestore(places) !== note.restored;
  const isTrusted = isRestored || sendingStamp === note.mark.stamp;
  if (!isTrusted && paths.some((path) => note.present.includes(path) && !isThere(path))) return null;
  const databaseMarks = await readDatabaseMarks(places, rows);
  // A database without a mark row was created by the program after the mark was written.
  const isOurs = (row: Mark | null): boolean =>
    row === null || [note.mark, ...note.before].some((mark) => isSameMark(mark, row));
  if (!isTrusted && !databaseMarks.every(isOurs)) return null;

  const isAnyUnmarked = databasesOf(places).some(
    (store, at) => !isSameMark(note.mark, databaseMarks[at] ?? null) && isThere(join(store.root, store.path)),
  );
  if (isRestored || isAnyUnmarked) await writeMark(places, rows, note.mark);
  return note.mark;
}
