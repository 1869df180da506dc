import { existsSync, lstatSync, readFileSync, statSync } from 'node:fs';
import { chmod, cp, mkdir, readdir, rename, rmdir } from 'node:fs/promises';
import { join } from 'node:path';
import { ROUTED_SITES } from '@idunn/host';
import { syncToDisk } from '@idunn/kernel';
import { removeTree } from '@idunn/kernel/ownership';
import { RECORDS } from '../context.ts';
import { isOwnState, OF_PROCESSES } from './content.ts';
import { namesIn } from './context.ts';

/** Lies in the state directory while a restore is under way. */
const RESTORING = '.restoring';

/** Keys that an interrupted restore has brought are its own to replace. */
export const hasRecordsOrKeys = (state: string): boolean =>
  existsSync(join(state, RECORDS)) || (existsSync(join(state, 'keys')) && !existsSync(join(state, RESTORING)));

/** Moves in what a directory of the same disk lacks. Answers the files that it has with other content. */
export async function addMissing(from: string, to: string): Promise<string[]> {
  const kept: string[] = [];
  for (const name of await namesIn(from)) {
    const [source, place] = [join(from, name), join(to, name)];
    const [ours, theirs] = [lstatSync(source), statSync(place, { throwIfNoEntry: false })];
    if (theirs === undefined) {
      await syncTree(source);
      // A directory changes its parent only if it may be written.
      if (ours.isDirectory()) await chmod(source, ours.mode | 0o700);
      await rename(source, place);
    } else if (ours.isDirectory() && theirs.isDirectory()) kept.push(...(await addMissing(source, place)));
    else if (!ours.isFile() || !theirs.isFile() || !readFileSync(source).equals(readFileSync(place))) kept.push(place);
  }
  await syncToDisk(to);
  return kept;
}

/** A log without its store would be applied to another, and a key in rotation belongs to the records beside it. */
const GOES_WITH_RECORDS = /^(?:records\.sqlite(?:-wal|-shm)?|secrets\.key.*)$/;

/**
 * Replaces records and keys, under the store's lock. The records go first and come last, so a daemon never finds those
 * of one fleet with the keys of another. Answers the directory with what was there; `null` if nothing was.
 */
export async function exchange(
  from: string,
  state: string,
  { resumes, nowMs }: { readonly resumes: boolean; readonly nowMs: number },
  move: typeof rename = rename,
): Promise<string | null> {
  const [incoming, outgoing] = [join(state, RESTORING, 'new'), join(state, RESTORING, 'old')];
  // A list of sites that is here is newer, and on another machine the backup's names links that do not exist.
  const takesSites = resumes && !existsSync(join(state, ROUTED_SITES));
  const names = (await namesIn(from)).filter((name) => isOwnState(name) && (name !== ROUTED_SITES || takesSites));
  await removeTree(incoming);
  for (const directory of [incoming, outgoing]) await mkdir(directory, { recursive: true });
  for (const name of names)
    await cp(join(from, name), join(incoming, name), { recursive: true, verbatimSymlinks: true });
  await syncTree(join(state, RESTORING));

  const goes = (name: string): boolean =>
    names.includes(name) ||
    GOES_WITH_RECORDS.test(name) ||
    (!resumes && (OF_PROCESSES.test(name) || name === ROUTED_SITES));
  for (const name of recordsLast((await namesIn(state)).filter(goes)).toReversed()) {
    // What an interrupted restore has put aside stays there.
    await move(join(state, name), join(outgoing, existsSync(join(outgoing, name)) ? `${name}.${nowMs}` : name));
  }
  for (const name of recordsLast(names)) {
    await syncToDisk(state);
    await move(join(incoming, name), join(state, name));
  }
  const time = new Date(nowMs).toISOString().replaceAll(':', '-');
  const replaced = (await namesIn(outgoing)).length === 0 ? null : join(state, `.replaced-${time}`);
  await (replaced === null ? rmdir(outgoing) : move(outgoing, replaced));
  await removeTree(join(state, RESTORING));
  await syncToDisk(state);
  return replaced;
}

const recordsLast = (names: readonly string[]): readonly string[] =>
  names.toSorted((a, b) => Number(a === RECORDS) - Number(b === RECORDS));

async function syncTree(path: string): Promise<void> {
  const status = lstatSync(path);
  if (status.isDirectory()) for (const name of await readdir(path)) await syncTree(join(path, name));
  if (!status.isSymbolicLink()) await syncToDisk(path);
}
