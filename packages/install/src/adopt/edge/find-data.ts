import { closeSync, existsSync, openSync, readdirSync, readSync, realpathSync, statSync } from 'node:fs';
import { dirname, join, resolve } from 'node:path';
import { type Facts, readVariables } from '@idunn/init';
import { isWithin } from '@idunn/kernel';
import { SQLITE_HEADER } from '@idunn/kernel/ownership';
import { type Data, pathsIn, type Service } from '../service.ts';
import type { Named } from '../stores.ts';

const MAGIC = Buffer.from(SQLITE_HEADER, 'latin1');

/** Detects a database by its first bytes, because it may have any file name. */
export function isDatabase(path: string): boolean {
  try {
    if (!statSync(path).isFile()) return false;
    const file = openSync(path, 'r');
    try {
      const head = Buffer.alloc(MAGIC.length);
      readSync(file, head);
      return head.equals(MAGIC);
    } finally {
      closeSync(file);
    }
  } catch {
    return false;
  }
}

const DATA_NAME = /DATA|STATE|STOR|UPLOAD|MEDIA|FILES|ATTACH|BLOB/i;
/** Directories that belong to the machine or to a user, even if a service keeps data in them. */
const SHARED =
  /^(?:\/[^/]*|\/(?:home|var|usr|mnt|media)\/[^/]+|\/(?:usr|proc|sys|dev|run)\/.*|.*\/\.(?:local(?:\/\w+)?|config))$/;
const NO_DATA = /^(?:\..*|node_modules|venv|__pycache__|lost\+found|deployment)$|-(?:wal|shm|journal)$|\.before-adopt-/;

/**
 * Finds the databases that a service has open. Many services open theirs only per request, so the paths in its
 * arguments and variables are checked too. A database's directory also counts as data, because uploads are usually
 * stored there. It does not count if it is shared, holds source files, or is a mount point.
 */
export function findData(service: Service, facts: Facts | null, named: Named): Data {
  const { argv, environment, directory } = service;
  const words = [
    ...[...environment].map(([name, { value }]) => [name, value] as const),
    ...argv.slice(1).map((word, index) => [word.startsWith('-') ? word : (argv[index] ?? ''), word] as const),
    ...(facts === null ? [] : readVariables(facts))
      .filter(({ name }) => !environment.has(name))
      .map(({ name, fallback }) => [name, fallback ?? ''] as const),
  ];

  const paths = new Map<string, string>();
  const hinted: string[] = [];
  for (const [name, word] of words) {
    // A bare value such as `data` counts as a path only if the variable or option name suggests that.
    const isPath = (text: string): boolean => DATA_NAME.test(name) || /[/.]/.test(text);
    const text = pathsIn(word).find(([, one]) => isPath(one) && existsSync(resolve(directory, one)))?.[1];
    if (text === undefined) continue;
    const path = realpathSync(resolve(directory, text));
    paths.set(text, path);
    if (DATA_NAME.test(name.split('=')[0] ?? '') && statSync(path).isDirectory()) hinted.push(path);
  }

  const sources = (facts?.tracked ?? [])
    .filter((file) => !/(?:^|\/)\.(?:git)?(?:keep|ignore)$/.test(file))
    .map((file) => join(facts?.repository ?? '', facts?.prefix ?? '', file));
  const holdsSource = (path: string): boolean => sources.some((file) => isWithin(file, path));
  const isData = (path: string): boolean =>
    !SHARED.test(path) && !holdsSource(path) && statSync(path).dev === statSync(dirname(path)).dev;

  const inside = hinted.filter((path) => !SHARED.test(path)).flatMap(entriesOf);
  const candidates = [...service.databases, ...paths.values(), ...named.values(), ...inside];
  const databases = [...new Set(candidates)].filter((path) => !path.startsWith('/usr/') && isDatabase(path));
  const homes = [...new Set(databases.map(dirname))];
  const given = [...named.values()].filter((path) => statSync(path).isDirectory());
  const isSplit = (home: string): boolean => [...named.values()].some((path) => dirname(path) === home);
  return {
    databases,
    directories: [...new Set([...[...homes, ...hinted].filter((path) => isData(path) && !isSplit(path)), ...given])],
    beside: homes
      .filter((home) => !SHARED.test(home))
      .flatMap(entriesOf)
      .filter((path) => !databases.includes(path) && !holdsSource(path)),
    paths,
  };
}

const entriesOf = (directory: string): readonly string[] =>
  readdirSync(directory)
    .filter((name) => !NO_DATA.test(name))
    .map((name) => join(directory, name));
