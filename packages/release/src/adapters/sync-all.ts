import { runToEnd } from '@idunn/kernel/programs';
import { atOnce, FILES_AT_ONCE } from './at-once.ts';
import { syncPath } from './files.ts';

/** Each sync waits for the disk. With more paths than this, it is faster to sync the whole file system once. */
export const SINGLE_SYNCS_LIMIT = 256;

/** Makes files and directories of one file system durable. */
export async function syncAll(paths: readonly string[]): Promise<void> {
  const [first] = paths;
  if (first === undefined) return;
  const isSynced = paths.length > SINGLE_SYNCS_LIMIT && process.platform === 'linux' && (await syncsAround(first));
  // Without a journal, `syncfs` leaves its last writes in the disk's own cache. One more sync flushes that.
  await atOnce(FILES_AT_ONCE, isSynced ? [first] : paths, syncPath);
}

/**
 * Syncs the path's whole file system with `sync -f`, because Node has no `syncfs`. If that fails, the caller syncs each
 * file, which shows whether any is affected.
 */
const syncsAround = async (path: string): Promise<boolean> =>
  (await runToEnd('/bin/sync', ['-f', '--', path], { env: {} })).error === null;
