// A copy is what a power cut would leave, and InnoDB recovers that only if the format of its log has stayed the same
// (https://github.com/MariaDB/mariadb-docker/issues/456). A real deployment stops the old server cleanly first.
import { join } from 'node:path';
import { pause } from '@idunn/kernel';
import { namesIn } from '@idunn/system/files';
import type { RunnableProject } from '../ports.ts';
import { containersOf } from '../run/engine-api.ts';
import { listensOutward } from '../run/listeners.ts';
import { mountsInData } from '../run/mounts.ts';
import { stopContainer } from '../run/stop.ts';
import type { IsolatedCopy } from './copy.ts';

const SYSTEM_TABLESPACE = 'ibdata1';
/** Some images keep the server's files in a folder of their volume, among a few others. */
const SEARCHED_FOLDERS = 20;
const LOOK_MS = 250;

async function holdsInnoDb(directory: string): Promise<boolean> {
  const list = (path: string): Promise<readonly string[]> => namesIn(path).catch(() => []);
  const names = await list(directory);
  if (names.includes(SYSTEM_TABLESPACE)) return true;
  const below = await Promise.all(names.slice(0, SEARCHED_FOLDERS).map((name) => list(join(directory, name))));
  return below.flat().includes(SYSTEM_TABLESPACE);
}

/** The services that get another image, and have files of MySQL or MariaDB on the copy. */
export async function changedInnoDbServers(old: RunnableProject, next: RunnableProject): Promise<readonly string[]> {
  const servers: string[] = [];
  for (const name of Object.keys(old.model.services)) {
    if (!(name in next.model.services) || old.images[name]?.id === next.images[name]?.id) continue;
    const found = mountsInData(old, [name]).map(({ path }) => holdsInnoDb(join(old.placement.data, path)));
    if ((await Promise.all(found)).includes(true)) servers.push(name);
  }
  return servers;
}

/** Stops these servers of the copy once they listen, which they do only after their recovery. */
export async function stopAfterRecovery(
  { context, placement }: IsolatedCopy,
  services: readonly string[],
  timeoutMs: number,
  signal: AbortSignal,
): Promise<void> {
  const untilMs = context.clock.monotonicMs() + timeoutMs;
  while (!signal.aborted && context.clock.monotonicMs() < untilMs) {
    const listed = await containersOf(context, placement.name);
    const running = listed.ok ? listed.value.filter((one) => one.isRunning && services.includes(one.service)) : [];
    if ((await Promise.all(running.map(({ pid }) => listensOutward(pid)))).every(Boolean)) {
      // A copy has little CPU time, so the compose file's grace period could cut the shutdown short.
      await Promise.all(running.map((server) => stopContainer(context, { ...server, graceMs: timeoutMs }, timeoutMs)));
      return;
    }
    await pause(context.timers, LOOK_MS, signal);
  }
}
