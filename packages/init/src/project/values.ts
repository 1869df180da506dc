// How the files of variables that Git does not track become settings of a project.

import { envFileOf, valueOf } from '../compose/interpolate.ts';
import { isVariableName } from '../names.ts';

export type ProjectVariables = ReadonlyMap<string, string>;

/** Reads a file of variables as Compose does. `outer` wins in references. Throws an error that quotes no value. */
export function readEnvFile(path: string, text: string, outer: ProjectVariables = new Map()): ProjectVariables {
  const clean = text.replace(/^\uFEFF/, '').replaceAll('\r\n', '\n');
  const read = envFileOf({ path, text: clean, isTracked: true }, outer);
  return new Map([...read].map(([name, marked]) => [name, valueOf(marked).text]));
}

const VALUE_CHARACTERS = 32_768;

/** Whether a binding can hold it. Compose's own variables would steer the program on the server. */
export const isStorable = (name: string, value: string): boolean =>
  isVariableName(name) && !name.startsWith('COMPOSE_') && value.length <= VALUE_CHARACTERS && !value.includes('\0');

const SECRET = /PASS|PWD|SECRET|TOKEN|KEY|SALT|PIN|AUTH|CRED|PRIVATE|CODE|SEED|HASH|SIGN/i;
const SETTING = new RegExp(
  '(?:^|_)(?:TZ|TIME_?ZONE|LANG(?:UAGE)?|LOCALE|LEVEL|VERSION|TAG|PORT|P?[UG]ID|ENV(?:IRONMENT)?|MODE|' +
    'TIMEOUT|SIZE|USER(?:NAME)?|DB|DATABASE|NAME|HOST(?:NAME)?|DOMAIN|DRIVER|CONNECTION|SCHEMA|WORKERS)$',
  'i',
);

/**
 * A secret's value is hidden wherever it occurs in a log. So a switch, or one word under a name such as `DB_USER`, is
 * kept as text: `postgres` must stay readable.
 */
export const isPlainValue = (name: string, value: string): boolean =>
  value === '' ||
  (!SECRET.test(name) &&
    (/^(?:true|false|yes|no|on|off|\d{1,2})$/i.test(value) || (SETTING.test(name) && /^[\w./+-]{1,40}$/.test(value))));

/** A reference, or a name without a value as in `environment: [NAME]`. */
const TAKEN_FROM_OUTSIDE = /\$\{?(\w+)|[\s[,"'](\w+)["']?:?[ \t]*(?=$|[#,\]])/gm;

export interface ProjectEnvFile {
  readonly path: string;
  readonly variables: ProjectVariables;
}

export interface EnvFilePlacement {
  /** To be added to the project's variables. */
  readonly variables: ProjectVariables;
  /** The files that keep their own list of variables. One that is in neither list gets all others. */
  readonly listed: Readonly<Record<string, readonly string[]>>;
  /** The files that are stored as one secret each, because their variables cannot be the project's. */
  readonly whole: readonly string[];
}

/**
 * Each container must get what Compose would give it. A project has one set of variables, which also fills in the
 * compose files. `known` are those that it has already, and `composeText` is the text of its compose files.
 */
export function placeEnvFiles(
  files: readonly ProjectEnvFile[],
  known: ProjectVariables,
  composeText: string,
): EnvFilePlacement {
  const all = new Map(known);
  const words = new Set([...composeText.matchAll(TAKEN_FROM_OUTSIDE)].map((found) => found[1] ?? found[2]));
  const fits = ([name, value]: readonly [string, string]): boolean =>
    name.startsWith('COMPOSE_') ||
    (isStorable(name, value) && (all.has(name) ? all.get(name) === value : !words.has(name)));
  const [split, whole]: [{ path: string; names: string[] }[], string[]] = [[], []];
  for (const { path, variables } of files) {
    if (![...variables].every(fits)) {
      whole.push(path);
      continue;
    }
    const own = [...variables].filter(([name, value]) => isStorable(name, value));
    for (const [name, value] of own) all.set(name, value);
    split.push({ path, names: own.map(([name]) => name) });
  }
  // A variable that is set later reaches only a file without a list, so one stays without if that changes nothing.
  const rest = split.find((file) => {
    const taken = new Set(split.flatMap((other) => (other === file ? [] : other.names)));
    return [...all.keys()].every((name) => file.names.includes(name) !== taken.has(name));
  });
  return {
    variables: new Map([...all].filter(([name]) => !known.has(name))),
    listed: Object.fromEntries(split.filter((file) => file !== rest).map(({ path, names }) => [path, names])),
    whole,
  };
}

/** The stored secret for a whole file. A number keeps apart paths that give the same name. */
export function secretOfFile(path: string, taken: readonly string[]): string {
  const name = `file.${path.replaceAll(/[^\w.-]/g, '_').slice(-80)}`.replace(/\.draft$/, '_draft');
  const alike = taken.filter((one) => one.startsWith(name)).length;
  return taken.includes(name) ? `${name}-${alike + 1}` : name;
}
