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
import { linesWith, namesIn, prefixOf } from './suspects.ts';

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
  const places = Map.groupBy(writes, (write) => `${write.place} ${write.store ?? placeOf(start, write)}`);
  // Only the outermost places get findings, because keeping a directory keeps everything below it.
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

const volumesOf = (start: TrialStart): readonly string[] =>
  linesWith(start, 'VOLUME').flatMap((line) => (/^VOLUME\b/.test(line) && line.match(PATHS)) || []);

/**
 * Finds settings of the image that point into a volume and also exist as flags, and proposes those flags. Observed
 * writes are not enough, because a start may not write to the volume at all.
 */
function volumeFindings(start: TrialStart): readonly TrialFinding[] {
  const { service = {} } = start.recipe;
  if (service.image !== undefined || !hasAnswered(start.seen)) return [];
  const volumes = volumesOf(start);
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
    ...volumesOf(start).flatMap((volume) => named.filter((path) => isWithin(path, volume))),
  ];
  return [...new Set(paths)].map((path) => {
    const kind = /\.(?:db|sqlite3?)$/.test(path) ? 'sqlite' : posix.extname(path) === '' ? 'directory' : 'file';
    return { place: 'elsewhere', store: null, path, kind, bytes: 0, existed: false };
  });
}

/** The directory to keep for a path, or the path itself if its directory is the app's own. */
function placeOf(start: TrialStart, { place, path, kind }: ObservedWrite): string {
  if (place === 'home') return '';
  if (TEMPORARY_PATH.test(path)) return path;
  const parts = path.split('/');
  if (place === 'state') return parts[0] ?? '';
  const directories = parts.slice(0, kind === 'directory' ? undefined : -1);
  const upTo = (at: number): string => parts.slice(0, at + 1).join('/');
  const named = directories.findIndex(
    (part, at) =>
      (PASSING_DIRECTORY.test(part) || DATA.test(part) || (place === 'release' && isDataParent(start, upTo(at)))) &&
      !hasCode(start, upTo(at)),
  );
  const directory = named === -1 ? directories.join('/') : upTo(named);
  const isOwn = directory === '' || directory === start.recipe.service?.cwd;
  return isOwn || (kind === 'sqlite' && hasCode(start, directory)) ? path : directory;
}

/** The app fills several folders of a directory that Git does not have. It may add more later, so all of it is kept. */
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

function findingsFor(start: TrialStart, id: string, all: readonly ObservedWrite[]): readonly TrialFinding[] {
  const [first] = all;
  if (first === undefined) return [];
  const place = placeOf(start, first);
  const databases = all.filter(({ kind }) => kind === 'sqlite').map(({ path }) => path);
  const lost = (what: string, attempts: readonly TrialAttempt[]): readonly TrialFinding[] => {
    return [{ id, kind: 'fault', what, remedy: ADD_STORE, attempts }];
  };
  const keeping = (edits: readonly TrialEdit[]): readonly TrialAttempt[] => [
    { change: `a store keeps ${place}`, edits },
  ];
  if (first.place === 'store') return inStore(start, id, first.store ?? '', databases);
  if (first.place === 'state') {
    const edits = databases.includes(place) ? [store(start, 'sqlite', place)] : directory(start, place, '', databases);
    return lost(`it writes ${place} beside its stores, where no backup holds it`, keeping(edits));
  }
  if (first.place === 'home') {
    const edits = directory(
      start,
      'home',
      '',
      databases.map((path) => `home/${path}`),
    );
    return lost(`it writes ~/${first.path}`, [setting('HOME', `{state-path:${freeId(start, 'home')}}`, ...edits)]);
  }
  const name = freePath(start, posix.basename(place).replace(/^\.+/, ''));
  const inside = databases.map((path) => `${name}${path.slice(place.length)}`);
  const isMountable = first.place === 'release' || start.recipe.service?.image !== undefined;
  const isFile = first.kind !== 'directory' && place === first.path;
  const what = `it writes ${place}${isFile ? '' : '/'}`;
  if (!isMountable || (isFile && databases.length === 0)) {
    const remedy = 'It cannot write there when it is live. Point it to a store, or to its standard output for a log.';
    const attempts = byVariable(start, first.path, isFile ? null : place);
    if (databases.length > 0) return lost(`${what}, a SQLite database that Idunn does not keep`, attempts);
    return [{ id, kind: 'question', what, remedy, attempts }];
  }
  if (isFile) return lost(`${what}, a SQLite database`, keeping([store(start, 'sqlite', name, place)]));
  const isPassing = PASSING_DIRECTORY.test(posix.basename(place)) || all.every(({ path }) => PASSING_FILE.test(path));
  if (databases.length > 0 || !(isPassing || hasCode(start, place))) {
    return lost(databases.length > 0 ? `${what}, with a SQLite database` : what, [
      ...keeping(directory(start, name, place, inside)),
    ]);
  }
  const edit: TrialEdit = { kind: 'item', section: 'service', key: 'scratch', value: place };
  return lost(what, [{ change: `${place} is writable, and is not kept between starts`, edits: [edit] }]);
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

/** Tries the variables that stand beside the path in the sources, and then the usual ones. */
function byVariable(start: TrialStart, path: string, place: string | null): readonly TrialAttempt[] {
  const beside = (text: string): readonly string[] => namesIn(linesWith(start, text), NAMES_PLACE).slice(0, 2);
  const existing = storesOfRecipe(start.recipe).find(({ kind }) => kind === 'files');
  const edits = existing === undefined ? directory(start, freePath(start, 'data'), '', []) : [];
  const slot = `{state-path:${existing?.id ?? freeId(start, freePath(start, 'data'))}}`;
  const file = posix.basename(path);
  if (place === null) return beside(file).map((name) => setting(name, `${slot}/${file}`, ...edits));
  const names = [...beside(place), ...namesIn(linesWith(start, 'DATA'), /DATA(?:_DIR|_PATH|_FOLDER)$/).slice(0, 1)];
  return [...new Set([...names, `${prefixOf(start)}_DATA`, `${prefixOf(start)}_DATA_DIR`])].map((name) =>
    setting(name, slot, ...edits),
  );
}

/** `databases` are paths in the state's directory. */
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
  return free(
    id.slice(-50).replaceAll(/^-|-$/g, '') || 'files',
    storesOfRecipe(recipe).map((one) => one.id),
  );
}

const freePath = ({ recipe }: TrialStart, name: string): string =>
  free(
    name,
    storesOfRecipe(recipe).map(({ path = '' }) => path.split('/')[0] ?? ''),
  );

const free = (name: string, taken: readonly string[]): string =>
  taken.includes(name) ? free(`${name}-${taken.length + 1}`, taken) : name;
