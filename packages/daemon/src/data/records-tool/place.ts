// Moves the unpacked files of a fleet backup into place, in an order that survives an interruption.

import { existsSync, lstatSync, readFileSync, statSync } from 'node:fs';
import { chmod, cp, mkdir, readdir, rename, rmdir } from 'node:fs/promises';
import { join } from 'node:path';
import { ROUTED_SITES } from '@idunn/host';
import { syncToDisk } from '@idunn/kernel';
import { removeTree } from '@idunn/kernel/ownership';
import { RECORDS } from '../../core/context.ts';
import { isOwnState, OF_PROCESSES } from './content.ts';
import { sortedNamesIn } from './context.ts';

/** This file exists in the state directory during a restore. */
const RESTORING = '.restoring';

/** Keys left by an interrupted restore do not count, so that a retry may replace them. */
export const hasRecordsOrKeys = (state: string): boolean =>
  existsSync(join(state, RECORDS)) || (existsSync(join(state, 'keys')) && !existsSync(join(state, RESTORING)));

/** Moves the entries that `to` lacks, within one disk. Returns the files that `to` has with other content. */
export async function addMissing(from: string, to: string): Promise<string[]> {
  const differing: string[] = [];
  for (const name of await sortedNamesIn(from)) {
    const [source, place] = [join(from, name), join(to, name)];
    const [sourceStat, existingStat] = [lstatSync(source), statSync(place, { throwIfNoEntry: false })];
    if (existingStat === undefined) {
      await syncTree(source);
      // Moving a directory to another parent requires write permission on it.
      if (sourceStat.isDirectory()) await chmod(source, sourceStat.mode | 0o700);
      await rename(source, place);
    } else if (sourceStat.isDirectory() && existingStat.isDirectory())
      differing.push(...(await addMissing(source, place)));
    else if (!sourceStat.isFile() || !existingStat.isFile() || !readFileSync(source).equals(readFileSync(place)))
      differing.push(place);
  }
  await syncToDisk(to);
  return differing;
}

/** Files that move with the record store: its WAL would corrupt another store, and its secrets need their keys. */
const GOES_WITH_RECORDS = /^(?:records\.sqlite(?:-wal|-shm)?|secrets\.key.*)$/;

/**
 * Replaces records and keys, under the store's lock. The old records are removed first and the new ones added last, so
 * a daemon never finds those of one fleet with the keys of another. Returns the directory that holds the replaced
 * files, or `null` if there were none.
 */
export async function exchange(
  from: string,
  state: string,
  { resumes, nowMs }: { readonly resumes: boolean; readonly nowMs: number },
  move: typeof rename = rename,
): Promise<string | null> {
  const [incoming, outgoing] = [join(state, RESTORING, 'new'), join(state, RESTORING, 'old')];
  // Keep an existing list of sites, which is newer. On another machine, the backup's list would name missing links.
  const takesSites = resumes && !existsSync(join(state, ROUTED_SITES));
  const names = (await sortedNamesIn(from)).filter((name) => isOwnState(name) && (name !== ROUTED_SITES || takesSites));
  await removeTree(incoming);
  for (const directory of [incoming, outgoing]) await mkdir(directory, { recursive: true });
  for (const name of names)
    await cp(join(from, name), join(incoming, name), { recursive: true, verbatimSymlinks: true });
  await syncTree(join(state, RESTORING));

  const isReplaced = (name: string): boolean =>
    names.includes(name) ||
    GOES_WITH_RECORDS.test(name) ||
    (!resumes && (OF_PROCESSES.test(name) || name === ROUTED_SITES));
  for (const name of recordsLast((await sortedNamesIn(state)).filter(isReplaced)).toReversed()) {
    // Do not overwrite files that an interrupted restore moved aside.
    await move(join(state, name), join(outgoing, existsSync(join(outgoing, name)) ? `${name}.${nowMs}` : name));
  }
  for (const name of recordsLast(names)) {
    await syncToDisk(state);
    await move(join(incoming, name), join(state, name));
  }
  const time = new Date(nowMs).toISOString().replaceAll(':', '-');
  const replaced = (await sortedNamesIn(outgoing)).length === 0 ? null : join(state, `.replaced-${time}`);
  await (replaced === null ? rmdir(outgoing) : move(outgoing, replaced));
  await removeTree(join(state, RESTORING));
  await syncToDisk(state);
  return replaced;
}

const recordsLast = (names: readonly string[]): readonly string[] =>
  names.toSorted((a, b) => Number(a === RECORDS) - Number(b === RECORDS));

export async function syncTree(path: string): Promise<void> {
  const status = lstatSync(path);
  if (status.isDirectory()) for (const name of await readdir(path)) await syncTree(join(path, name));
  if (!status.isSymbolicLink()) await syncToDisk(path);
}
