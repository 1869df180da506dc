import { posix } from 'node:path';

export interface OldFiles {
  /** Paths in the repository. */
  readonly files: readonly string[];
  /** The server's paths of the files that the repository lacks. */
  readonly missing: readonly string[];
}

/**
 * Maps the compose files that a server runs to their paths in the repository. The server may have a whole checkout or a
 * copy of one directory, so this tries several base directories and keeps the best match. `usual` is the directory of
 * the compose file that Idunn would choose by itself.
 */
export function findOldFiles(onServer: readonly string[], committed: readonly string[], usual: string): OldFiles {
  const serverDirectory = posix.dirname(onServer[0] ?? '/');
  const names = serverDirectory.split('/').filter(Boolean);
  const endings = names.map((_, index) => names.slice(index).join('/'));
  const tracked = new Set(committed);
  const candidates = [...endings, usual, '.'].map((directory): OldFiles => {
    const inRepository = (path: string): string => posix.join(directory, posix.relative(serverDirectory, path));
    return {
      files: onServer.map(inRepository).filter((file) => tracked.has(file)),
      missing: onServer.filter((path) => !tracked.has(inRepository(path))),
    };
  });
  return candidates.reduce((best, next) => (next.files.length > best.files.length ? next : best));
}
