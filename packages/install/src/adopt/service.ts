import type { Located } from '@idunn/client';
import { shellLine } from '../shell.ts';

/** A unit of the system's service manager, or with `user` of the caller's own. */
export interface UnitName {
  readonly name: string;
  readonly user: boolean;
}

/** What `systemctl show` says. A property that it prints several times has one line for each. */
export type Properties = Readonly<Record<string, string>>;

export interface Listen {
  readonly host: string;
  readonly port: number;
}

export interface Setting {
  readonly value: string;
  /** Why the file's value is not known. `value` is empty then. */
  readonly unread?: string;
  /** The environment file that sets it; `null`: the unit or the program's start script does. */
  readonly file: string | null;
  /** That file is not for every user to read. */
  readonly isPrivate: boolean;
}

/** A unit as it runs. */
export interface Service {
  readonly unit: UnitName;
  readonly properties: Properties;
  readonly argv: readonly string[];
  /** The file that its main process executes. */
  readonly executable: string;
  readonly directory: string;
  readonly environment: ReadonlyMap<string, Setting>;
  readonly listens: readonly Listen[];
  /** The SQLite files that its processes have open. */
  readonly databases: readonly string[];
}

/** Where a service keeps data. All paths are real. */
export interface Data {
  readonly databases: readonly string[];
  /** Directories that hold nothing but its data. */
  readonly directories: readonly string[];
  /** What else lies beside a database, and is no source. */
  readonly beside: readonly string[];
  /** The real path of each text in its arguments and variables that names something that exists. */
  readonly paths: ReadonlyMap<string, string>;
}

export const isWithin = (path: string, directory: string): boolean =>
  path === directory || path.startsWith(`${directory}/`);

export const systemctlOf = ({ user }: UnitName): string => (user ? 'systemctl --user' : 'systemctl');

/** The command that continues an adoption. It names the fleet if the command at hand had to. */
export const commandOf = ({ name, user }: UnitName, fleet?: Located): string => {
  const flag = fleet?.by === '--fleet' ? ` --fleet ${shellLine([fleet.directory])}` : '';
  return `idunn adopt ${user ? '--user ' : ''}${name}${flag}`;
};

/** The reason with which the way back takes a target down. `idunn status` knows such a target by it. */
export const reasonToLeave = ({ name }: UnitName): string => `going back to ${name}`;
export const isReasonToLeave = (reason: string): boolean => /^going back to \S+\.service$/.test(reason);

const OPTION = String.raw`(?:--?[\w-]+=)?`;
/** A URL of SQLite has three slashes before a relative path, or by another library's rule before an absolute one. */
const PATH_WORDS = [String.raw`sqlite3?(?:\+\w+)?:///`, '(?:jdbc:)?sqlite3?:|file:', ''].map(
  (scheme) => new RegExp(String.raw`^(${OPTION}(?:${scheme}))([^?]+)(\?.*)?$`),
);

/** The ways to read a word as a path with something around it, the likeliest first. */
export const pathsIn = (word: string): readonly (readonly [before: string, path: string, after: string])[] =>
  PATH_WORDS.flatMap((pattern) => {
    const [, before = '', path, after = ''] = pattern.exec(word) ?? [];
    return path === undefined ? [] : [[before, path, after] as const];
  });
