// Tells by their names which tables hold data that people would miss, and which names may be shown.
import type { CountedPlace, CountedSize, DataCounts, DataLocation } from '@idunn/authority';
import { maskPath } from '../../mask.ts';
import { ROUTE_WORDS, SECTIONS } from '../../route-words.ts';

const setOf = (words: string): ReadonlySet<string> => new Set(words.split(/\s+/).flatMap((one) => [one, `${one}s`]));

/** A table, a database or a volume with one of these words may rightly be emptied, or is filled by the app itself. */
const PASSING = setOf(`attempt audit backup bak cache cached celery challenge cron deleted expired fts heartbeat index
  indexes job lock log logging metric modules nonce notification old outbox queue queued schedule scheduled scheduler
  search session stat static statistic temp throttle thumbnail tmp token trash`);
/** The words with which an app names a database that it has copied, or has put out of use. */
const SET_ASIDE = setOf('backup bak broken corrupt corrupted old orig');
/** What migration tools and frameworks write into every new database. */
const BOOKKEEPING =
  /migrat|changelog|(?:^|_)(?:schema|version|alembic|seq(?:uence)?|permission|content_?type)s?(?:_|$)/i;
const ACCOUNTS = /(?:^|_)(?:user|account)s?(?:_entity)?$/i;
/** Beside the words of routes, these are common in the names of folders. */
const FOLDER_WORDS = setOf(`conf content custom database db etc flow git lfs lib library local main mysql opt original
  package picture postgres private repo repositories repository root sqlite src srv ssh state storage store theme usr
  var work www`);
/** An app with more databases may have one for each customer, and name it after them. */
const SHOWN_DATABASES = 3;
const NAME_CHARACTERS = 80;

const wordsOf = (name: string): readonly string[] =>
  name
    .replaceAll(/(?<=[a-z])(?=[A-Z])/g, '_')
    .toLowerCase()
    .split(/[^\p{L}\d]+/u)
    .filter(Boolean);

const isPassing = (name: string): boolean => wordsOf(name).some((word) => PASSING.has(word));
export const isBookkeeping = (name: string): boolean => BOOKKEEPING.test(name);
export const isSetAside = ({ before, path }: CountedPlace): boolean =>
  before === null && wordsOf(path).some((word) => SET_ASIDE.has(word));
export const holdsAccounts = (name: string): boolean => ACCOUNTS.test(name);

/**
 * The tables or folders of a database or root that had lasting data. The machine has already left out passing folders.
 */
export function lastingIn({ kind, root, path, before }: CountedPlace): readonly CountedSize[] {
  // A server has its service's name, which says nothing about one of its databases.
  if (isPassing(path) || (kind !== 'server' && isPassing(root))) return [];
  const isLasting = (name: string): boolean => kind === 'files' || !(isPassing(name) || isBookkeeping(name));
  return (before ?? []).filter(({ name, count }) => count > 0 && isLasting(name));
}

export interface Namer {
  /** A database, a folder or a root. */
  readonly place: (location: DataLocation) => string;
  /** A table or a folder in a database or root. */
  readonly part: (place: CountedPlace, name: string) => string;
}

/** Users and customers name files and folders. So a name is masked unless it is common, or the operator has used it. */
export function namerOf(target: string, { places }: DataCounts): Namer {
  const own = new Set([target, ...places.map(({ root }) => root)].flatMap(wordsOf));
  const isKnown = (word: string): boolean =>
    /^(?:v?\d{1,4}|sqlite3|db3)$/.test(word) || [own, FOLDER_WORDS, ROUTE_WORDS, SECTIONS].some((set) => set.has(word));
  const databases = places.filter(({ kind }) => kind !== 'files');
  const mask = (path: string): string =>
    path
      .split('/')
      .map((name) => (wordsOf(name).every(isKnown) ? printable(name) : '***'))
      .join('/');

  function pathOf({ root, path }: DataLocation): string {
    const kind = databases.find((one) => one.root === root && one.path === path)?.kind;
    if (kind === undefined || databases.filter((one) => one.root === root).length > SHOWN_DATABASES) return mask(path);
    if (kind === 'server') return printable(path);
    const [, folders = '', file = ''] = /^(.*\/)?([^/]*)$/s.exec(path) ?? [];
    const isPlain = wordsOf(file).every((word) => isKnown(word) || maskPath(word) === word);
    return mask(folders) + (isPlain ? printable(file) : '***');
  }

  return {
    place(location) {
      const root = location.isInContainer ? `the container ${location.root}` : location.root;
      return location.path === '' ? root : `${location.isInContainer ? '/' : ''}${pathOf(location)} in ${root}`;
    },
    part: ({ kind }, name) => (kind !== 'files' ? printable(name) : `${name === '' ? '.' : mask(name)}/`),
  };
}

const printable = (name: string): string => name.slice(0, NAME_CHARACTERS).replaceAll(/\p{C}/gu, '?');
