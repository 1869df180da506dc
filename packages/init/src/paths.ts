import { posix } from 'node:path';

/** Joins and normalises paths, without a final slash. */
export const joined = (...paths: readonly string[]): string => posix.join(...paths, '.');

export const isSqliteFile = (path: string): boolean => ['.db', '.sqlite', '.sqlite3'].includes(posix.extname(path));

/** Whether the path is the directory, or lies below it. */
export const isWithin = (path: string, directory: string | undefined): boolean =>
  directory !== undefined && `${path}/`.startsWith(directory.endsWith('/') ? directory : `${directory}/`);

/** What a build puts beside the sources, and all below it. */
export const BUILT =
  /^(?:dist|build|out|target|node_modules|packages|\.venv|\.tools|\.next|\.output|collected-static)(?:\/|$)/;

/** Whether the directory is the top of a build's output, which a store mounted there would hide. */
export const isBuilt = (directory: string): boolean => BUILT.exec(directory)?.[0] === directory;
