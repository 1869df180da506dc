// Tells by their names which tables hold data that people would miss, and which names may be shown.
import { createHash } from 'node:crypto';
import type { CountedPlace, CountedSize, DataCounts, DataLocation } from '@idunn/authority';
import {
  isBookkeeping,
  isPassingName,
  isPassingTable,
  type MixedFolder,
  mixedFolderOn,
  wordsOf,
} from '@idunn/kernel/text';
import { maskPath } from '../../mask.ts';
import { ROUTE_WORDS, SECTIONS } from '../../route-words.ts';
import { leastOf } from './sizes.ts';

const setOf = (words: string): ReadonlySet<string> => new Set(words.split(/\s+/).flatMap((one) => [one, `${one}s`]));

/** The words with which an app names a database that it has copied, or has put out of use. */
const SET_ASIDE = setOf('backup bak broken corrupt corrupted old orig');
const RECORDS_USE = /(?:^|_)(?:log|audit|event|job|task|notification|metric|heartbeat)s?$/i;
const SETTINGS = /(?:^|_)(?:setting|option|config|configuration|preference|appconfig|flag)s?$/i;
const ACCOUNTS = /(?:^|_)(?:user|account)s?(?:_entity)?$/i;
/** Beside the words of routes, these are common in the names of folders. */
const FOLDER_WORDS = setOf(`conf content custom database db etc flow git lfs lib library local main mysql opt original
  package picture postgres private repo repositories repository root sqlite src srv ssh state storage store theme usr
  var work www`);
/** An app with more databases may have one for each customer, and name it after them. */
const SHOWN_DATABASES = 3;
const NAME_CHARACTERS = 80;
const DIGEST_CHARACTERS = 6;

export const isSetAside = ({ before, path }: CountedPlace): boolean =>
  before === null && wordsOf(path).some((word) => SET_ASIDE.has(word));
export const holdsAccounts = (name: string): boolean => ACCOUNTS.test(name);
export const holdsSettings = (table: string): boolean => SETTINGS.test(table);

/** The parents of a machine's folder say nothing about it: Unraid keeps every app's data below /mnt/cache. */
const namesOfRoot = (root: string): readonly string[] => root.split('/').slice(root.startsWith('/') ? -1 : 0);

export const mixedFolderOf = ({ kind, root }: CountedPlace, name: string): MixedFolder | undefined =>
  kind === 'files' ? mixedFolderOn([...namesOfRoot(root), ...name.split('/')]) : undefined;

/**
 * The tables or folders of a database or root that had lasting data. The machine has already left out passing folders.
 */
export function lastingIn({ kind, root, path, before }: CountedPlace): readonly CountedSize[] {
  // A server has its service's name, which says nothing about one of its databases.
  const names = [...path.replace(/\.(?:db|sqlite)3?$/, '').split('/'), ...(kind === 'server' ? [] : namesOfRoot(root))];
  if (names.some(isPassingName)) return [];
  const tables = (before ?? []).map(({ name }) => name);
  const isLasting = (name: string): boolean =>
    kind === 'files' || !(isPassingTable(name, tables) || isBookkeeping(name));
  return (before ?? []).filter((size) => leastOf(size) > 0 && isLasting(size.name));
}

/** Whether any start or request may add rows to this table. Such rows have not moved there from another table. */
export const growsByItself = (table: string): boolean => isPassingTable(table, []) || RECORDS_USE.test(table);

export interface Namer {
  /** A database, a folder or a root. */
  readonly place: (location: DataLocation) => string;
  /** A table or a folder in a database or root. */
  readonly part: (place: CountedPlace, name: string) => string;
  /** What a consent calls that table or folder, or without `name` the whole database or root. No two share this. */
  readonly thing: (place: CountedPlace, name?: string) => string;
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

  // Nobody can consent to the loss of `***`, so a question shows each name that reads like a word.
  const askable = (name: string): string =>
    wordsOf(name).every((word) => isKnown(word) || maskPath(word) === word)
      ? printable(name)
      : `***${createHash('sha256').update(name).digest('hex').slice(0, DIGEST_CHARACTERS)}`;

  function thing(place: CountedPlace, name?: string): string {
    const within = (...paths: string[]): string =>
      [place.root, ...paths.flatMap((path) => path.split('/').filter(Boolean).map(askable))].join('/');
    if (name === undefined) return within(place.path);
    if (place.kind === 'files') return within(place.path, name || '.');
    const others = databases.filter((one) => one.root !== place.root || one.path !== place.path);
    const isShared = others.some((one) => one.before?.some((table) => table.name === name));
    return isShared ? `${within(place.path)}/${printable(name)}` : printable(name);
  }

  return {
    thing,
    place(location) {
      const root = location.isInContainer ? `the container ${location.root}` : location.root;
      return location.path === '' ? root : `${location.isInContainer ? '/' : ''}${pathOf(location)} in ${root}`;
    },
    part: ({ kind }, name) => (kind !== 'files' ? printable(name) : `${name === '' ? '.' : mask(name)}/`),
  };
}

const printable = (name: string): string => name.slice(0, NAME_CHARACTERS).replaceAll(/\p{C}/gu, '?');
