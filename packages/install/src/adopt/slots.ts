// Rewrites a unit's arguments and variables for a recipe, with placeholders in place of its address and data paths.

import { basename, relative, resolve } from 'node:path';
import type { AdoptedStore } from '@idunn/client';
import { looksSecret, SECRET_VALUE } from '@idunn/client/words';
import { isInterpreter } from '@idunn/init';
import { isWithin } from '@idunn/kernel';
import { type Data, type Listen, pathsIn, type Service } from './service.ts';

/** The address and paths that Idunn chooses from now on. */
export interface Moved {
  readonly listen: Listen;
  readonly stores: readonly AdoptedStore[];
  readonly paths: Data['paths'];
}

/** Rewrites a resolved path with its store's `{state-path:ID}` placeholder. `null` if no store contains the path. */
export function slotOf(path: string, stores: readonly AdoptedStore[]): string | null {
  const store = stores.find(({ original }) => isWithin(path, original));
  return store === undefined ? null : `{state-path:${store.id}}${path.slice(store.original.length)}`;
}

const ADDRESS = /^(--?[\w-]+=)?(?:(\[[\da-f:]+\]|[\d.]+|localhost|)(:))?(\d+)$/;
const LISTEN_NAME = /PORT|BIND|LISTEN|ADDR|HOST/i;

/** An argument, or the value of the variable `name`, with placeholders for the unit's address and data. */
export function withSlots(word: string, name: string | null, { listen, stores, paths }: Moved): string {
  for (const [before, text, after] of pathsIn(word)) {
    const slot = slotOf(paths.get(text) ?? '', stores);
    if (slot !== null) return `${before}${slot}${after}`;
  }

  if (name !== null && !LISTEN_NAME.test(name)) return word;
  const [, option = '', host = '', colon = '', port] = ADDRESS.exec(word) ?? [];
  if (port === String(listen.port)) return `${option}${host === '' ? '' : '{endpoint-host}'}${colon}{endpoint-port}`;
  // A wildcard address is always the service's own. Any other may name a different service on this machine, so it is
  // replaced only in an argument or a variable such as HOST.
  const mayBeOwnHost = name === null || /^(?:HOST|BIND|LISTEN)/.test(name);
  const [, flag = '', value] = /^(--?[\w-]+=)?(.*)$/s.exec(word) ?? [];
  return value === '0.0.0.0' || value === '::' || (mayBeOwnHost && value === listen.host)
    ? `${flag}{endpoint-host}`
    : word;
}

/** The option whose value looks secret, or the position of such an argument. `null` if there is none. */
export function secretArgument(argv: readonly string[]): string | null {
  for (const [index, word] of argv.entries()) {
    const [, option, value = argv[index + 1] ?? '-'] = /^(--?[\w-]+)(?:=(.*))?$/s.exec(word) ?? [];
    if (option === undefined && SECRET_VALUE.test(word)) return `argument ${index}`;
    if (option === undefined || /^[-/]/.test(value)) continue;
    if (looksSecret(option.replaceAll('-', '_'), value) && !/^\d{0,6}$/.test(value)) return option;
  }
  return null;
}

const PACKAGE_PROGRAM = /(?:^|\/)(?:\.?venv|env|\.local|usr(?:\/local)?)\/bin\/([^/]+)$/;

/** The running command as a user would type it in `directory`: programs by name, files by relative path. */
export function commandIn({ argv, directory: from }: Service, directory: string): readonly string[] {
  const [program = '', first = ''] = argv;
  // A Python console script, or npm itself, is started by the interpreter in its shebang line.
  const isScript = isInterpreter(basename(program)) && PACKAGE_PROGRAM.test(first);
  return (isScript ? argv.slice(1) : argv).map((word, index) => {
    const path = resolve(from, word);
    const isInside = isWithin(path, directory) && path !== directory;
    if (index > 0) return isInside && (word.startsWith('/') || /\.\w+$/.test(word)) ? relative(directory, path) : word;
    const isOwnProgram = isInside && word.includes('/') && !PACKAGE_PROGRAM.test(word);
    return isOwnProgram ? `./${relative(directory, path)}` : basename(word);
  });
}
