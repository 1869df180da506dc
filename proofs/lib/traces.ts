import { type Dirent, readdirSync, readFileSync, readlinkSync } from 'node:fs';
import { connect } from 'node:net';
import { join, relative } from 'node:path';
import { DatabaseSync } from 'node:sqlite';
import { isErrno } from '@idunn/kernel';
import { fleetProcesses } from '../../scripts/lib/end-fleet.mjs';
import type { Fleet } from '../../tests/e2e/lib/fleet.ts';

/** What a removal never touches, because it is the operator's: the repository, the fleet's files and the state. */
export const OPERATORS = /^(?:repo|fleet|world)(?:\/|$)/;
/** The fleet's, and made when first needed: its key for secrets, and the empty marks of activations that have ended. */
const SHARED = /^(?:run\/gone(?:\/|$)|state\/secrets\.key$)/;

const FILE_IS_GONE = ['ENOENT', 'ENOTDIR'];
/** Linux denies access to the descriptors of a process that is ending. */
const PROCESS_IS_GONE = ['ENOENT', 'ESRCH', 'EACCES'];

/** The fleet runs meanwhile, so something may vanish before it is read. Any other error could hide a trace. */
export function orNone<T>(look: () => readonly T[], codes: readonly string[] = FILE_IS_GONE): readonly T[] {
  try {
    return look();
  } catch (error) {
    if (isErrno(error, ...codes)) return [];
    throw error;
  }
}

const entriesBelow = (directory: string): readonly Dirent[] =>
  readdirSync(directory, { withFileTypes: true }).flatMap((entry) => [
    entry,
    ...(entry.isDirectory() ? orNone(() => entriesBelow(join(directory, entry.name))) : []),
  ]);

const CACHE_TOPS = /^cache\/(?:git|git\/reader-\d+|exports|inputs|last-builds|tool-caches)$/;

/** Every file and directory that Idunn has made for a fleet. Empty directories at the top of its own do not count. */
export function filesOf({ work }: Fleet): readonly string[] {
  return entriesBelow(work)
    .map((entry) => ({ path: relative(work, join(entry.parentPath, entry.name)), isDirectory: entry.isDirectory() }))
    .filter(({ path, isDirectory }) => !(isDirectory && CACHE_TOPS.test(path)))
    .map(({ path }) => `file ${path}`)
    .filter((line) => ![OPERATORS, SHARED].some((apart) => apart.test(line.slice('file '.length))));
}

/** Every control group of the fleet, in whichever hierarchy. */
export const groupsOf = ({ id }: Fleet): readonly string[] =>
  ['', ...readdirSync('/sys/fs/cgroup')].flatMap((hierarchy) => {
    const top = join('/sys/fs/cgroup', hierarchy, `idunn-${id}`);
    const below = (): string[] =>
      readdirSync(top, { withFileTypes: true }).flatMap((one) => (one.isDirectory() ? join(top, one.name) : []));
    return orNone(() => [top, ...below()]).map((path) => `control group ${path}`);
  });

export const workloadsOf = ({ directory, runtime }: Fleet): readonly string[] =>
  fleetProcesses({ fleet: directory, runtime }).flatMap(({ what, pid }) =>
    what === 'workload' ? `process ${pid}` : [],
  );

/** What each descriptor of the fleet's programs leads to: a path, or a name such as `socket:[4711]`. */
export const descriptorsOf = ({ directory, runtime }: Fleet): readonly string[] =>
  fleetProcesses({ fleet: directory, runtime })
    .map(({ pid }) => `/proc/${pid}/fd`)
    .flatMap((links) => orNone(() => readdirSync(links), PROCESS_IS_GONE).map((name) => join(links, name)))
    .flatMap((link) => orNone(() => [readlinkSync(link)], PROCESS_IS_GONE));

/** Files of the state that a program of the fleet holds open. */
export const openFilesOf = (fleet: Fleet): readonly string[] =>
  descriptorsOf(fleet).flatMap((path) => (path.startsWith(join(fleet.work, 'world')) ? `open file ${path}` : []));

/** Every record and helper's file that names a target: the daemon's, the observer's, the router's, the attendant's. */
export function mentionsOf({ work }: Fleet, target: string): readonly string[] {
  const state = join(work, 'state');
  const names = entriesBelow(state).map((entry) => relative(state, join(entry.parentPath, entry.name)));
  const files = names.filter((name) => name.endsWith('.json'));
  return [
    ...files
      .filter((name) => orNone(() => [readFileSync(join(state, name), 'utf8')]).some((text) => text.includes(target)))
      .map((name) => `text in ${name}`),
    ...names.filter((name) => name.endsWith('.sqlite')).flatMap((name) => rowsIn(join(state, name), target)),
  ];
}

function rowsIn(file: string, target: string): readonly string[] {
  using database = new DatabaseSync(file, { readOnly: true, timeout: 5_000 });
  const tables = database.prepare("SELECT name FROM sqlite_schema WHERE type = 'table' AND name != 'history'").all();
  return tables
    .flatMap(({ name }) => database.prepare(`SELECT * FROM "${String(name)}"`).all())
    .filter((row) => JSON.stringify(row).includes(target))
    .map((row) => `record ${String(row['kind'])}`);
}

export const isListening = (port: number): Promise<boolean> =>
  new Promise((resolve) => {
    const socket = connect(port, '127.0.0.1');
    // If nothing answers behind a port, the router resets what it has accepted. That may arrive before `connect`.
    socket.once('error', (error) => resolve(isErrno(error, 'ECONNRESET')));
    socket.once('connect', () => {
      socket.destroy();
      resolve(true);
    });
  });
