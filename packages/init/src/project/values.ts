// Turns the env files that Git does not track into the variables and secrets of a Compose project.

import { envFileOf, valueOf } from '../compose/interpolate.ts';
import { isVariableName } from '../names.ts';

export type ProjectVariables = ReadonlyMap<string, string>;

/**
 * Reads an env file as Compose does. A reference such as `$NAME` takes its value from `outer` first. An error that this
 * throws never quotes a value.
 */
export function readEnvFile(path: string, text: string, outer: ProjectVariables = new Map()): ProjectVariables {
  const clean = text.replace(/^\uFEFF/, '').replaceAll('\r\n', '\n');
  const read = envFileOf({ path, text: clean, isTracked: true }, outer);
  return new Map([...read].map(([name, marked]) => [name, valueOf(marked).text]));
}

const VALUE_CHARACTERS = 32_768;

/** Whether a binding can store the variable. `COMPOSE_*` is excluded, because it would steer Compose on the server. */
export const isStorable = (name: string, value: string): boolean =>
  isVariableName(name) && !name.startsWith('COMPOSE_') && value.length <= VALUE_CHARACTERS && !value.includes('\0');

const SECRET = /PASS|PWD|SECRET|TOKEN|KEY|SALT|PIN|AUTH|CRED|PRIVATE|CODE|SEED|HASH|SIGN/i;
const SETTING = new RegExp(
  '(?:^|_)(?:TZ|TIME_?ZONE|LANG(?:UAGE)?|LOCALE|LEVEL|VERSION|TAG|PORT|P?[UG]ID|ENV(?:IRONMENT)?|MODE|' +
    'TIMEOUT|SIZE|USER(?:NAME)?|DB|DATABASE|NAME|HOST(?:NAME)?|DOMAIN|DRIVER|CONNECTION|SCHEMA|WORKERS)$',
  'i',
);

/**
 * Whether a value is stored as plain text instead of as a secret. A secret is redacted wherever it occurs in a log, so
 * switches and simple settings such as `DB_USER=postgres` stay plain to keep logs readable.
 */
export const isPlainValue = (name: string, value: string): boolean =>
  value === '' ||
  (!SECRET.test(name) &&
    (/^(?:true|false|yes|no|on|off|\d{1,2})$/i.test(value) || (SETTING.test(name) && /^[\w./+-]{1,40}$/.test(value))));

/** Matches a variable that a compose file takes from outside: `$NAME`, or a bare name as in `environment: [NAME]`. */
const TAKEN_FROM_OUTSIDE = /\$\{?(\w+)|[\s[,"'](\w+)["']?:?[ \t]*(?=$|[#,\]])/gm;

export interface ProjectEnvFile {
  readonly path: string;
  readonly variables: ProjectVariables;
}

export interface EnvFilePlacement {
  /** To be added to the project's variables. */
  readonly variables: ProjectVariables;
  /**
   * The names of each env file's variables, by path. A file that is neither here nor in `whole` gets all variables that
   * no other file lists.
   */
  readonly listed: Readonly<Record<string, readonly string[]>>;
  /** The files that are stored as one secret each, because their variables cannot be the project's. */
  readonly whole: readonly string[];
}

/**
 * Decides how to store env files so that each container gets what Compose would give it. A project has one set of
 * variables, which is also interpolated into its compose files, so a file that conflicts with either is stored whole.
 * `known` has the project's variables so far, and `composeText` is the text of its compose files.
 */
export function placeEnvFiles(
  files: readonly ProjectEnvFile[],
  known: ProjectVariables,
  composeText: string,
): EnvFilePlacement {
  const all = new Map(known);
  const referenced = new Set([...composeText.matchAll(TAKEN_FROM_OUTSIDE)].map((match) => match[1] ?? match[2]));
  // A variable fits if it keeps the value that it already has, or if it is new and the compose files do not use it.
  const fits = ([name, value]: readonly [string, string]): boolean =>
    name.startsWith('COMPOSE_') ||
    (isStorable(name, value) && (all.has(name) ? all.get(name) === value : !referenced.has(name)));

  const [split, whole]: [{ path: string; names: string[] }[], string[]] = [[], []];
  for (const { path, variables } of files) {
    if (![...variables].every(fits)) {
      whole.push(path);
      continue;
    }
    const storable = [...variables].filter(([name, value]) => isStorable(name, value));
    for (const [name, value] of storable) all.set(name, value);
    split.push({ path, names: storable.map(([name]) => name) });
  }

  // A variable that the operator sets later goes only to an env file that is not in `listed`. So one file is left out
  // of `listed`, provided that this does not change which variables it gets now.
  const unlisted = split.find((file) => {
    const taken = new Set(split.flatMap((other) => (other === file ? [] : other.names)));
    return [...all.keys()].every((name) => file.names.includes(name) !== taken.has(name));
  });
  return {
    variables: new Map([...all].filter(([name]) => !known.has(name))),
    listed: Object.fromEntries(split.filter((file) => file !== unlisted).map(({ path, names }) => [path, names])),
    whole,
  };
}

/** The name of the secret that stores a whole file. A number is appended if that name is taken. */
export function secretOfFile(path: string, taken: readonly string[]): string {
  const name = `file.${path.replaceAll(/[^\w.-]/g, '_').slice(-80)}`.replace(/\.draft$/, '_draft');
  const alike = taken.filter((one) => one.startsWith(name)).length;
  return taken.includes(name) ? `${name}-${alike + 1}` : name;
}
