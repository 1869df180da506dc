// Says where to search for SQLite databases that a program keeps outside its stores, and words what it finds.
import { posix } from 'node:path';
import type { LaunchRequest } from '@idunn/authority';
import { containerOf, type LaunchContract, type StateContract } from '@idunn/config';
import { consentTo, type Question, type Refusal } from '@idunn/kernel';
import type { DatabaseSearch } from '@idunn/kernel/ownership';

/** A program's directories, as it sees them. */
export interface ProgramView extends Pick<LaunchRequest, 'launch' | 'state'> {
  /** The directory of the service's artifact; `null` for an image. */
  readonly tree: string | null;
}

export function treeOf({ program }: LaunchContract, directoryOf: (artifact: string) => string): string | null {
  if (program.kind === 'image') return null;
  return directoryOf((program.kind === 'interpreter' ? program.entry : program).artifact);
}

const TEMPORARY = ['/tmp', '/var/tmp'];

export function searchFor({ launch, state, tree }: ProgramView, uid: number): DatabaseSearch {
  const scratch = (launch.writable?.scratch ?? []).map((path) => posix.join(tree ?? '', path));
  const container = containerOf(launch) ?? { scratch: [], stores: [] };
  return {
    stores: [
      ...(state?.stores.map(({ path }) => posix.join(state.root, path)) ?? []),
      ...container.stores.map(({ mount }) => mount),
    ],
    own: [...(state === null ? [] : [state.root]), ...container.scratch, ...scratch],
    shared: TEMPORARY,
    uid,
  };
}

/** A warning about a database outside the stores, with the recipe lines that would make it a store. */
export function strayWarning(file: string, { launch, state, tree }: ProgramView): string {
  const name = posix.basename(file);
  const id = unusedId(name, state?.stores ?? []);
  const finder = state === null ? 'Idunn' : 'The rehearsal';
  const warning = (risk: string, fields: Readonly<Record<string, string>>, nextStep = ''): string =>
    [
      `${finder} found a SQLite database outside the stores: ${file}. ${risk} To keep it, add to the recipe:`,
      '  [[state.store]]',
      ...Object.entries({ id, ...fields }).map(([key, value]) => `  ${key} = ${JSON.stringify(value)}`),
      ...(nextStep === '' ? [] : [nextStep]),
      ...(state === null ? [FIRST_STORE] : []),
    ].join('\n');

  const inState = state && pathInside(state.root, file);
  if (inState !== null) return warning('No backup holds it.', { kind: 'sqlite', path: inState });
  const vanishes = 'Its data is lost when the process ends.';
  const inTree = tree === null ? null : pathInside(tree, file);
  if (inTree !== null) {
    const scratch = launch.writable?.scratch.find((path) => pathInside(path, inTree) !== null) ?? posix.dirname(inTree);
    const scratchAdvice = `Then take "${scratch}" out of service.scratch, and list its other directories instead.`;
    return warning(vanishes, { kind: 'sqlite', path: name, mount: inTree }, scratchAdvice);
  }

  const sharers = state === null ? 'the old and the new version both' : 'rehearsals';
  const outsideRisk =
    launch.program.kind === 'image' ? vanishes : `No backup holds it, and ${sharers} write to the real file.`;
  const pathSlot = `{ slot = "state-path:${id}" }`;
  const pathAdvice = `Then give the program its new path, with ${pathSlot} in an argument or a variable.`;
  return warning(outsideRisk, { kind: 'sqlite', path: name }, pathAdvice);
}

/**
 * The consent must fit later releases too. So it names neither the release's directory, nor a file of a temporary
 * directory, whose name may be random.
 */
export function strayQuestion(file: string, view: ProgramView): Question {
  const { launch, state, tree } = view;
  const inState = state && pathInside(state.root, file);
  const path = (tree && pathInside(tree, file)) ?? file;
  const temporary = [...(launch.writable?.scratch ?? []), ...(containerOf(launch)?.scratch ?? []), ...TEMPORARY];
  const subject = inState ?? temporary.find((directory) => pathInside(directory, path) !== null) ?? path;
  return { consent: consentTo('no-backup', subject), danger: strayWarning(file, view) };
}

const FIRST_STORE = 'The binding then needs root = "DIRECTORY" under [state]. The new store begins empty.';

const pathInside = (directory: string, file: string): string | null =>
  file.startsWith(`${directory}/`) ? file.slice(directory.length + 1) : null;

function unusedId(name: string, stores: StateContract['stores']): string {
  const stem = /[a-z][a-z0-9]{0,31}/.exec(name.toLowerCase())?.[0] ?? 'database';
  const ids = [stem, ...stores.map((_, index) => `${stem}-${index + 2}`)];
  return ids.find((id) => stores.every((store) => store.id !== id)) ?? stem;
}

/** SQLite's error messages for a file that it cannot create or write. Its bindings pass them on. */
const CANNOT_WRITE = /unable to open database file|attempt to write a readonly database|SQLITE_(?:CANTOPEN|READONLY)/;

/**
 * Advises a store if the output shows that SQLite could not write. A program that tries to create its database in the
 * read-only release leaves no file to find, only its output.
 */
export function withDatabaseHint(why: Refusal, output: string): Refusal {
  if (!CANNOT_WRITE.test(output)) return why;
  const remedy =
    'The output says that SQLite could not write a database. Only the stores keep data, and the release is ' +
    'read-only. If the program keeps the file beside its code, add to the recipe, with the file’s path as mount:\n' +
    '  [[state.store]]\n  id = "database"\n  kind = "sqlite"\n  path = "db.sqlite3"\n  mount = "db.sqlite3"\n' +
    'Or give the program the path of a store, with { slot = "state-path:ID" }.';
  return { ...why, remedy };
}
