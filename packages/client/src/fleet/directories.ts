import { isAbsolute, join, resolve } from 'node:path';
import { type Answer, answered, declined } from '@idunn/schemas/answer';
import { OPERATOR_SOCKET } from '../api.ts';
import { FLEET_FILE } from './locate.ts';
import { readToml } from './toml.ts';
import { checkTrusted } from './trust.ts';

const NAMES = ['state', 'runtime', 'releases', 'logs', 'cache'] as const;

/** The absolute paths of the directories where a fleet stores its files. */
export type FleetDirectories = Readonly<Record<(typeof NAMES)[number], string>>;

export interface Account {
  readonly root: boolean;
  readonly home: string;
  variable(name: string): string | undefined;
}

/**
 * A fleet's directories, read leniently. A program that only wants to reach the daemon or inspect a broken fleet must
 * not need a valid fleet file. The daemon reads the same file strictly, and a test keeps the two consistent.
 */
export async function fleetDirectories(directory: string, account: Account): Promise<Answer<FleetDirectories>> {
  const file = join(directory, FLEET_FILE);
  const read = await readToml(file);
  const fleet: { readonly id?: unknown; readonly directories?: unknown } = read.value;
  if (typeof fleet.id !== 'string') {
    return declined(
      'fleet-pointer-invalid',
      read.wrong ?? `${file} has no line id = "NAME"`,
      'Correct the file; idunn daemon names every fault in it.',
    );
  }

  const configured = (typeof fleet.directories === 'object' ? fleet.directories : {}) as Record<string, unknown>;
  const defaults = defaultDirectories(fleet.id, account);
  const resolved = NAMES.map((name) => {
    const configuredPath = configured[name];
    return [name, typeof configuredPath === 'string' ? resolve(directory, configuredPath) : defaults[name]];
  });
  const directories = Object.fromEntries(resolved) as FleetDirectories;
  // Check who controls the paths: a user who created the runtime directory first could impersonate the daemon.
  const trusted = await checkTrusted([file, ...Object.values(directories)]);
  return trusted.ok ? answered(directories) : trusted;
}

/** The id in a fleet's file, without a daemon; `null` if it has none. */
export async function fleetIdIn(directory: string): Promise<string | null> {
  const { id }: { readonly id?: unknown } = (await readToml(join(directory, FLEET_FILE))).value;
  return typeof id === 'string' ? id : null;
}

export const operatorSocket = ({ runtime }: Pick<FleetDirectories, 'runtime'>): string =>
  join(runtime, OPERATOR_SOCKET);

export function defaultDirectories(id: string, account: Account): FleetDirectories {
  if (account.root) {
    return {
      state: `/var/lib/idunn/${id}/state`,
      runtime: `/run/idunn/${id}`,
      releases: `/var/lib/idunn/${id}/releases`,
      logs: `/var/log/idunn/${id}`,
      cache: `/var/cache/idunn/${id}`,
    };
  }
  const xdgDirectory = (name: string, fallback: string): string => {
    const value = account.variable(name);
    return value !== undefined && isAbsolute(value) ? value : join(account.home, fallback);
  };
  const state = join(xdgDirectory('XDG_STATE_HOME', '.local/state'), 'idunn', id);
  const runtime = account.variable('XDG_RUNTIME_DIR');
  return {
    state: join(state, 'state'),
    runtime: runtime !== undefined && isAbsolute(runtime) ? join(runtime, 'idunn', id) : join(state, 'run'),
    releases: join(state, 'releases'),
    logs: join(state, 'logs'),
    cache: join(xdgDirectory('XDG_CACHE_HOME', '.cache'), 'idunn', id),
  };
}
