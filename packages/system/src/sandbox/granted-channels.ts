import type { Dirent, Stats } from 'node:fs';
import { readdir, stat } from 'node:fs/promises';
import { join } from 'node:path';
import type { LaunchContract } from '@idunn/config';
import { boundPaths } from '../listener.ts';
import { namesOf } from './own-files.ts';
import { isBelow } from './view.ts';

/** The search of a mount ends after so many entries, nearest first. Bound sockets are found at any depth. */
const SEARCHED_ENTRIES = 10_000;

/**
 * Names a socket, named pipe or device that the binding gives to a container or a unit; `null` if there is none. A
 * program on a copy gets its mounts read-only, but it could still use such a channel.
 */
export async function channelInGrants({ manager }: Pick<LaunchContract, 'manager'>): Promise<string | null> {
  if (manager === undefined || !('mounts' in manager)) return null;
  const sockets = await boundPaths();
  for (const { source } of manager.mounts) {
    const isBound = namesOf(source).some((name) => sockets.some((path) => isBelow(path, name)));
    const channel = isBound ? 'socket' : await channelAt(source);
    if (channel !== null) return `a ${channel} in the mount ${source}`;
  }
  return manager.devices.length > 0 ? `the device ${manager.devices[0]}` : null;
}

async function channelAt(source: string): Promise<'socket' | 'named pipe' | null> {
  const top = await stat(source).catch(() => null);
  const queue: { readonly path: string; readonly entry: Stats | Dirent }[] = top ? [{ path: source, entry: top }] : [];
  for (const { path, entry } of queue) {
    if (entry.isSocket()) return 'socket';
    if (entry.isFIFO()) return 'named pipe';
    if (!entry.isDirectory() || queue.length > SEARCHED_ENTRIES) continue;
    const entries = await readdir(path, { withFileTypes: true }).catch(() => []);
    for (const inner of entries) queue.push({ path: join(path, inner.name), entry: inner });
  }
  return null;
}
