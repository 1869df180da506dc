import { existsSync } from 'node:fs';
import { join } from 'node:path';
import type { ServerSnapshots } from '@idunn/drivers/compose';
import type { InBackground } from '@idunn/system';
import type { HostOptions } from '../options.ts';

export type HostServerSnapshots = Pick<ServerSnapshots, 'read' | 'drop' | 'thaw'>;

/** The still copies of added servers. A machine that has none never loads their driver. */
export function serverSnapshots(options: HostOptions, inBackground: InBackground): HostServerSnapshots {
  const { directories, clock, timers, ids } = options;
  // The copies do not lie in the state roots, where a server's user could replace them with links.
  const directory = join(directories.state, 'server-snapshots');
  let loading: Promise<ServerSnapshots> | undefined;
  const load = (): Promise<ServerSnapshots> =>
    (loading ??= import('@idunn/drivers/compose').then(
      (driver) => new driver.ServerSnapshots({ directories, clock, timers, ids, inBackground }, directory),
    ));
  return {
    read: async (...request) => (await load()).read(...request),
    drop: async (service) => (existsSync(join(directory, service)) ? (await load()).drop(service) : undefined),
    thaw: async () => (existsSync(directory) ? (await load()).thaw() : undefined),
  };
}
