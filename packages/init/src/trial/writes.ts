// Decides for each path that the app wrote whether it is data, and where it is kept.

import { posix } from 'node:path';
import { PASSING_DIRECTORY, PASSING_FILE, refusedWrites, TEMPORARY_PATH } from '@idunn/kernel/writes';
import type { ObservedWrite } from '@idunn/schemas';
import { IMAGE_SETTINGS } from '../declared/files.ts';
import { CODE } from '../facts.ts';
import { BUILT, isWithin } from '../paths.ts';
import { errorsOf } from './messages.ts';
import {
  hasAnswered,
  setting,
  storesOfRecipe,
  type TrialAttempt,
  type TrialEdit,
  type TrialFinding,
  type TrialStart,
} from './model.ts';
import { uploadsOf } from './settings.ts';
import { linesWith, prefixOf, variableNamesIn } from './suspects.ts';

/** Writes that need no store of their own. */
const NEEDLESS = /__pycache__|-(?:wal|shm|journal)$/;
const NEEDLESS_AT_HOME = /^\.(?:cache|npm|gunicorn|java|config\/(?:go|matplotlib|configstore|nextjs-nodejs))(?:\/|$)/;
const DATA = /^[._]*(?:data|db|databases?|storage|uploads?|media|attachments|instance|userdata|pb_data)$/;
const NAMES_PLACE = /(?:DIR|DIRECTORY|PATH|FOLDER|FILE|ROOT|HOME|DATA|DB|STORAGE)$/;
const PATHS = /\/[\w./-]*\w/g;
const ABSOLUTE_PATHS = /(?<![\w./-])\/[\w./-]*\w/g;
const KEYED = /^\s*"?([\w-]+)"? *[:=] *"?(\/[\w./-]+)/gm;
const FLAG_OF = /(?:\.String\w*|[Oo]ption|add_argument)\((?:&[\w.]+, *)?["'](?:--)?([\w-]+)/;
const ADD_STORE = 'Add a [[state.store]] for it, and point the app there: docs/reference/recipe.md#writable-paths.';

export function writeFindings(start: TrialStart): readonly TrialFinding[] {
  const { seen, recipe } = start;
  const writable = [...(recipe.service?.scratch ?? []), ...storesOfRecipe(recipe).flatMap(({ mount }) => mount ?? [])];
  const writes = [...seen.written, ...uploadsOf(start), ...failedWrites(start)].filter(
    ({ place, path, kind }) =>
      !NEEDLESS.test(path) &&
      (kind === 'sqlite' || !TEMPORARY_PATH.test(path)) &&
      !(place === 'home' && NEEDLESS_AT_HOME.test(path)) &&
      !((place === 'release' || place === 'elsewhere') && writable.some((one) => isWithin(path, one))),
  );

  const places = Map.groupBy(writes, (write) => `${write.place} ${write.store ?? pathToKeep(start, write)}`);
  // Only the outermost paths get findings, because keeping a directory keeps everything below it.
  const outermost = [...places].filter(([id]) => [...places.keys()].every((other) => !id.startsWith(`${other}/`)));
  const unseen = seen.unseen.filter(({ what }) => what === 'written');
  return [
    ...volumeFindings(start),
    ...outermost.flatMap(([id, all]) => findingsFor(start, `writes ${id}`, all)),
    ...unseen.map(({ reason }): TrialFinding => {
      const remedy = 'Check yourself that each directory with data is a store.';
      return { id: 'unseen', kind: 'question', what: `not every write was seen: ${reason}`, remedy };
    }),
  ];
}

const imageVolumes = (start: TrialStart): readonly string[] =>
  linesWith(start, 'VOLUME').flatMap((line) => (/^VOLUME\b/.test(line) && line.match(PATHS)) || []);

/**
 * Finds settings of the image that point into a volume and also exist as flags, and proposes those flags. Observed
 * writes are not enough, because a start may not write to the volume at all.
 */
function volumeFindings(start: TrialStart): readonly TrialFinding[] {
  const { service = {} } = start.recipe;
  if (service.image !== undefined || !hasAnswered(start.seen)) return [];
  const volumes = imageVolumes(start);
  const settings = start.facts.texts.filter(({ path }) => IMAGE_SETTINGS.test(path));
  const keys = new Map(settings.flatMap(({ text }) => [...text.matchAll(KEYED)].map(([, key, path]) => [key, path])));
  return [...keys].flatMap(([key = '', path = '']): readonly TrialFinding[] => {
    const volume = volumes.find((one) => isWithin(path, one));
    const isFlag = linesWith(start, key).some((line) => FLAG_OF.exec(line)?.[1] === key);
    const isGiven = service.args?.some((one) => typeof one === 'string' && one.startsWith(`--${key}`));
    if (volume === undefined || !isFlag || isGiven) return [];

    const name = posix.basename(volume);
    const existing = storesOfRecipe(start.recipe).find((one) => one.path === name);
    const value = `--${key}={state-path:${existing?.id ?? freeId(start, name)}}${path.slice(volume.length)}`;
    const flag: TrialEdit = { kind: 'item', section: 'service', key: 'args', value };
    const edits = [...(existing ? [] : directory(start, name, '', [])), flag];
    const what = `its image keeps ${key} in the volume ${volume}`;
    const attempts = [{ change: `the argument ${value}`, edits }];
    return [{ id: `volume ${key}`, kind: 'question', what, remedy: ADD_STORE, attempts }];
  });
}

/**
 * The writes that only the app's errors show. They failed because the path is outside the release, or in a volume that
 * exists only in the image.
 */
function failedWrites(start: TrialStart): readonly ObservedWrite[] {
  const errors = errorsOf(start);
  const named = start.recipe.service?.image === undefined ? (errors.match(ABSOLUTE_PATHS) ?? []) : [];
  const paths = [
    ...refusedWrites(errors).flatMap(({ path }) => (path.startsWith('/') ? path : [])),
    ...imageVolumes(start).flatMap((volume) => named.filter((path) => isWithin(path, volume))),
  ];
  return [...new Set(paths)].map((path) => {
    const kind = /\.(?:db|sqlite3?)$/.test(path) ? 'sqlite' : posix.extname(path) === '' ? 'directory' : 'file';
    return { place: 'elsewhere', store: null, path, kind, bytes: 0, existed: false };
  });
}

/**
 * The directory to keep for a written path. Returns the path itself if that directory is the app's working directory,
 * or if the path is a database among code.
 */
function pathToKeep(start: TrialStart, { place, path, kind }: ObservedWrite): string {
  if (place === 'home') return '';
  if (TEMPORARY_PATH.test(path)) return path;
  const parts = path.split('/');
  if (place === 'state') return parts[0] ?? '';
  const directories = parts.slice(0, kind === 'directory' ? undefined : -1);
  const upTo = (at: number): string => parts.slice(0, at + 1).join('/');
  const dataIndex = directories.findIndex(
    (part, at) =>
      (PASSING_DIRECTORY.test(part) || DATA.test(part) || (place === 'release' && isDataParent(start, upTo(at)))) &&
      !hasCode(start, upTo(at)),
  );
  const directory = dataIndex === -1 ? directories.join('/') : upTo(dataIndex);
  const isAppDirectory = directory === '' || directory === start.recipe.service?.cwd;
  return isAppDirectory || (kind === 'sqlite' && hasCode(start, directory)) ? path : directory;
}

/**
 * Whether the app fills several folders of a directory that Git does not track. It may add more folders later, so the
 * whole directory is kept.
 */
function isDataParent({ seen, facts }: TrialStart, directory: string): boolean {
  const inside = seen.written.filter(({ place, path }) => place === 'release' && isWithin(path, directory));
  const folders = new Set(inside.map(({ path }) => path.slice(directory.length + 1).split('/')[0] ?? ''));
  const ofData = [...folders].filter((name) => !PASSING_DIRECTORY.test(name) && !NEEDLESS.test(name));
  return ofData.length > 1 && !facts.tracked.some((path) => isWithin(path, directory));
}

function hasCode({ facts }: TrialStart, directory: string): boolean {
  const name = posix.basename(directory);
  if (BUILT.test(directory) && !DATA.test(name) && !PASSING_DIRECTORY.test(name)) return true;
  return facts.tracked.some(
    (path) => isWithin(path, directory) && (CODE.test(path) || /\.(?:html|css|sql)$/.test(path)),
  );
}

function findingsFor(start: TrialStart, id: string, writes: readonly ObservedWrite[]): readonly TrialFinding[] {
  const [first] = writes;
  if (first === undefined) return [];
  const place = pathToKeep(start, first);
  const databases = writes.filter(({ kind }) => kind === 'sqlite').map(({ path }) => path);
  const fault = (what: string, attempts: readonly TrialAttempt[]): readonly TrialFinding[] => {
    return [{ id, kind: 'fault', what, remedy: ADD_STORE, attempts }];
  };
  const keeping = (edits: readonly TrialEdit[]): readonly TrialAttempt[] => [
    { change: `a store keeps ${place}`, edits },
  ];

  if (first.place === 'store') return inStore(start, id, first.store ?? '', databases);
  if (first.place === 'state') {
    const edits = databases.includes(place) ? [store(start, 'sqlite', place)] : directory(start, place, '', databases);
    return fault(`it writes ${place} beside its stores, where no backup holds it`, keeping(edits));
  }
  if (first.place === 'home') {
    const edits = directory(
      start,
      'home',
      '',
      databases.map((path) => `home/${path}`),
    );
    return fault(`it writes ~/${first.path}`, [setting('HOME', `{state-path:${freeId(start, 'home')}}`, ...edits)]);
  }

  const name = freePath(start, posix.basename(place).replace(/^\.+/, ''));
  const inside = databases.map((path) => `${name}${path.slice(place.length)}`);
  const isMountable = first.place === 'release' || start.recipe.service?.image !== undefined;
  const isFile = first.kind !== 'directory' && place === first.path;
  const what = `it writes ${place}${isFile ? '' : '/'}`;
  if (!isMountable || (isFile && databases.length === 0)) {
    const remedy = 'It cannot write there when it is live. Point it to a store, or to its standard output for a log.';
    const attempts = byVariable(start, first.path, isFile ? null : place);
    if (databases.length > 0) return fault(`${what}, a SQLite database that Idunn does not keep`, attempts);
    return [{ id, kind: 'question', what, remedy, attempts }];
  }

  if (isFile) return fault(`${what}, a SQLite database`, keeping([store(start, 'sqlite', name, place)]));
  const isScratch =
    PASSING_DIRECTORY.test(posix.basename(place)) || writes.every(({ path }) => PASSING_FILE.test(path));
  if (databases.length > 0 || !(isScratch || hasCode(start, place))) {
    return fault(databases.length > 0 ? `${what}, with a SQLite database` : what, [
      ...keeping(directory(start, name, place, inside)),
    ]);
  }
  const edit: TrialEdit = { kind: 'item', section: 'service', key: 'scratch', value: place };
  return fault(what, [{ change: `${place} is writable, and is not kept between starts`, edits: [edit] }]);
}

/**
 * Findings for writes into an existing store. A database there should be a store of its own, because a backup of the
 * directory could catch it mid-write.
 */
function inStore(start: TrialStart, id: string, name: string, databases: readonly string[]): readonly TrialFinding[] {
  const stores = storesOfRecipe(start.recipe);
  const { path = '', mount = path } = stores.find((one) => one.id === name) ?? {};
  const paths = databases.map((one) => posix.join(path, one)).filter((one) => stores.every((it) => it.path !== one));
  const kept: TrialFinding = { id: `${id} kept`, kind: 'seen', what: `it writes ${mount}, which is kept` };
  if (paths.length === 0) return [kept];
  const attempts = [
    { change: 'it is backed up as a database', edits: paths.map((one) => store(start, 'sqlite', one)) },
  ];
  return [kept, { id, kind: 'hint', what: `${paths.join(', ')} is a SQLite database`, attempts }];
}

/**
 * Proposes variables that may redirect the write into a store: first those on the source lines that mention the path,
 * then conventional names. `place` is the directory to keep, or `null` for a single file.
 */
function byVariable(start: TrialStart, path: string, place: string | null): readonly TrialAttempt[] {
  const namesNear = (text: string): readonly string[] =>
    variableNamesIn(linesWith(start, text), NAMES_PLACE).slice(0, 2);
  const existing = storesOfRecipe(start.recipe).find(({ kind }) => kind === 'files');
  const edits = existing === undefined ? directory(start, freePath(start, 'data'), '', []) : [];
  const slot = `{state-path:${existing?.id ?? freeId(start, freePath(start, 'data'))}}`;
  const file = posix.basename(path);
  if (place === null) return namesNear(file).map((name) => setting(name, `${slot}/${file}`, ...edits));
  const names = [
    ...namesNear(place),
    ...variableNamesIn(linesWith(start, 'DATA'), /DATA(?:_DIR|_PATH|_FOLDER)$/).slice(0, 1),
  ];
  return [...new Set([...names, `${prefixOf(start)}_DATA`, `${prefixOf(start)}_DATA_DIR`])].map((name) =>
    setting(name, slot, ...edits),
  );
}

/**
 * The edits that add a store for a directory, and one for each database. Paths are relative to the state's directory.
 */
const directory = (start: TrialStart, path: string, mount: string, databases: readonly string[]): TrialEdit[] => [
  store(start, 'files', path, mount),
  ...databases.map((one) => store(start, 'sqlite', one)),
];

function store(start: TrialStart, kind: 'sqlite' | 'files', path: string, mount = ''): TrialEdit {
  const id = freeId(start, path);
  return { kind: 'table', section: `state.store#${id}`, values: { id, kind, path, ...(mount !== '' && { mount }) } };
}

function freeId({ recipe }: TrialStart, path: string): string {
  const id = path.toLowerCase().replaceAll(/[^a-z0-9]+/g, '-');
  return uniqueName(
    id.slice(-50).replaceAll(/^-|-$/g, '') || 'files',
    storesOfRecipe(recipe).map((one) => one.id),
  );
}

const freePath = ({ recipe }: TrialStart, name: string): string =>
  uniqueName(
    name,
    storesOfRecipe(recipe).map(({ path = '' }) => path.split('/')[0] ?? ''),
  );

const uniqueName = (name: string, taken: readonly string[]): string =>
  taken.includes(name) ? uniqueName(`${name}-${taken.length + 1}`, taken) : name;
