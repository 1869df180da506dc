import { runToEnd } from '@idunn/kernel/programs';
import { atOnce, FILES_AT_ONCE } from './at-once.ts';
import { syncPath } from './files.ts';

/** Each sync waits for the disk. Beyond so many, it is faster to write out the whole file system once. */
export const SINGLE_SYNCS_LIMIT = 256;

/** Makes files and directories of one file system durable. */
export async function syncAll(paths: readonly string[]): Promise<void> {
  const [first] = paths;
  if (first === undefined) return;
  const isSynced = paths.length > SINGLE_SYNCS_LIMIT && process.platform === 'linux' && (await syncsAround(first));
  // Without a journal, `syncfs` leaves its last writes in the disk's own cache. One more sync flushes that.
  await atOnce(FILES_AT_ONCE, isSynced ? [first] : paths, syncPath);
}

/** Node has no `syncfs`. After a failure, the single syncs tell whether one of the files is affected. */
const syncsAround = async (path: string): Promise<boolean> =>
  (await runToEnd('/bin/sync', ['-f', '--', path], { env: {} })).error === null;
