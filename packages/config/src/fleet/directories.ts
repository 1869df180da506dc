import { posix } from 'node:path';
import type { FleetFile } from './schema.ts';

/** The absolute directories where a fleet stores its data. */
export interface Directories {
  /** The record store and keys. */
  readonly state: string;
  /** Sockets and activation directories. */
  readonly runtime: string;
  readonly releases: string;
  readonly logs: string;
  /** Git objects, pinned inputs and stages. All of it can be recreated. */
  readonly cache: string;
}

/** The facts about the current user that determine the default directories. */
export interface DirectoryOwner {
  readonly root: boolean;
  readonly home: string;
  /**
   * `XDG_STATE_HOME`, `XDG_RUNTIME_DIR` and `XDG_CACHE_HOME` are read; relative ones count as unset, as the XDG rules
   * say.
   */
  readonly environment: Readonly<Record<string, string | undefined>>;
}

/**
 * Resolves the directories in fleet.toml. Relative paths start at the fleet directory, and omitted ones get the
 * documented defaults.
 */
export function resolveDirectories(root: string, { id, directories }: FleetFile, account: DirectoryOwner): Directories {
  const defaults = account.root ? systemDirectories(id) : userDirectories(id, account);
  const resolve = (name: keyof Directories): string => {
    const named = directories[name];
    return named === undefined ? defaults[name] : posix.resolve(root, named);
  };
  return {
    state: resolve('state'),
    runtime: resolve('runtime'),
    releases: resolve('releases'),
    logs: resolve('logs'),
    cache: resolve('cache'),
  };
}

const systemDirectories = (id: string): Directories => ({
  state: `/var/lib/idunn/${id}/state`,
  runtime: `/run/idunn/${id}`,
  releases: `/var/lib/idunn/${id}/releases`,
  logs: `/var/log/idunn/${id}`,
  cache: `/var/cache/idunn/${id}`,
});

function userDirectories(id: string, { home, environment }: DirectoryOwner): Directories {
  const base = (variable: string, fallback: string): string => {
    const value = environment[variable];
    return value !== undefined && posix.isAbsolute(value) ? value : posix.join(home, fallback);
  };
  const state = posix.join(base('XDG_STATE_HOME', '.local/state'), 'idunn', id);
  const runtime = environment['XDG_RUNTIME_DIR'];
  return {
    state: posix.join(state, 'state'),
    runtime:
      runtime !== undefined && posix.isAbsolute(runtime) ? posix.join(runtime, 'idunn', id) : posix.join(state, 'run'),
    releases: posix.join(state, 'releases'),
    logs: posix.join(state, 'logs'),
    cache: posix.join(base('XDG_CACHE_HOME', '.cache'), 'idunn', id),
  };
}
