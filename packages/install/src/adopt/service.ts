import type { Located } from '@idunn/client';
import { MARKS, startsWithMark } from '@idunn/kernel/messages';
import { shellLine } from '../shell.ts';

/** A unit of the system's service manager, or with `user` of the caller's own. */
export interface UnitName {
  readonly name: string;
  readonly user: boolean;
}

/** The output of `systemctl show`. A property that is printed several times has one line per value. */
export type Properties = Readonly<Record<string, string>>;

export interface Listen {
  readonly host: string;
  readonly port: number;
}

export interface Setting {
  readonly value: string;
  /** Why the file's value is unknown. `value` is then empty. */
  readonly unread?: string;
  /** The environment file that sets it. `null` if the unit or the program's start script sets it. */
  readonly file: string | null;
  /** The file that sets the variable is not world-readable. */
  readonly isPrivate: boolean;
}

/** A running unit. */
export interface Service {
  readonly unit: UnitName;
  readonly properties: Properties;
  readonly argv: readonly string[];
  /** The file that the unit's main process executes. */
  readonly executable: string;
  readonly directory: string;
  readonly environment: ReadonlyMap<string, Setting>;
  readonly listens: readonly Listen[];
  /** The SQLite files that the unit's processes have open. */
  readonly databases: readonly string[];
}

/** Where a service keeps data. All paths are resolved. */
export interface Data {
  readonly databases: readonly string[];
  /** Directories that hold nothing but the unit's data. */
  readonly directories: readonly string[];
  /** Other files next to a database that are not source code. */
  readonly beside: readonly string[];
  /** The resolved path of each argument or variable value that names an existing file or directory. */
  readonly paths: ReadonlyMap<string, string>;
}

export const systemctlOf = ({ user }: UnitName): string => (user ? 'systemctl --user' : 'systemctl');

/** The command that continues an adoption. It includes `--fleet` if the current command did. */
export const commandOf = ({ name, user }: UnitName, fleet?: Located): string => {
  const flag = fleet?.by === '--fleet' ? ` --fleet ${shellLine([fleet.directory])}` : '';
  return `idunn adopt ${user ? '--user ' : ''}${name}${flag}`;
};

/** The reason recorded when a revert takes a target down. `idunn status` recognizes such a target by it. */
export const reasonToLeave = ({ name }: UnitName): string => MARKS.goingBack + name;
export const isReasonToLeave = (reason: string): boolean =>
  startsWithMark(reason, 'goingBack') && /^\S+\.service$/.test(reason.slice(MARKS.goingBack.length));

const OPTION = String.raw`(?:--?[\w-]+=)?`;
/** In a SQLite URL, three slashes precede a relative path. In some libraries they precede an absolute one. */
const PATH_WORDS = [String.raw`sqlite3?(?:\+\w+)?:///`, '(?:jdbc:)?sqlite3?:|file:', ''].map(
  (scheme) => new RegExp(String.raw`^(${OPTION}(?:${scheme}))([^?]+)(\?.*)?$`),
);

/** The ways to split an argument into a path with a prefix and a suffix, most likely first. */
export const pathsIn = (word: string): readonly (readonly [before: string, path: string, after: string])[] =>
  PATH_WORDS.flatMap((pattern) => {
    const [, before = '', path, after = ''] = pattern.exec(word) ?? [];
    return path === undefined ? [] : [[before, path, after] as const];
  });
