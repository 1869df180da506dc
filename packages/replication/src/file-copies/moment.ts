import { dirname, join } from 'node:path';
import { messageOf, type Outcome, ok, refusal, refused } from '@idunn/kernel';
import { newReport, serverOf } from '@idunn/kernel/state-files';
import { type BlobBucket, KEYS } from '@idunn/region';
import { Digests } from './digests.ts';
import { type FileList, filesOf, found, Lists } from './lists.ts';
import { mirror, treeIn } from './mirror.ts';
import { shown } from './scan.ts';

export interface FilesMoment {
  readonly service: string;
  /** The id of a store of kind `files`. */
  readonly id: string;
  /** The store's path within its state, for the messages in `flaws`. */
  readonly path: string;
  readonly atMs: number;
  /** An empty private directory. */
  readonly work: string;
}

export interface FetchedFiles {
  readonly path: string;
  readonly storedMs: number;
  /** In the same form as a backup's flaws. */
  readonly flaws: readonly string[];
  /** True if the store holds the files of a database server, copied while the server ran. */
  readonly hasServer: boolean;
}

/**
 * Restores a store of files from its last list before a given time, using the highest stamp that reaches back that far.
 */
export async function fetchFilesAt(
  bucket: BlobBucket,
  moment: FilesMoment,
  signal: AbortSignal,
): Promise<Outcome<FetchedFiles>> {
  const { service, id, atMs, work } = moment;
  try {
    const stamps = (found(await bucket.folders(KEYS.stamps(service))) ?? []).map((name) => Number.parseInt(name, 10));
    for (const stamp of stamps.filter(Number.isInteger).toSorted((a, b) => b - a)) {
      const list = await lastBefore(new Lists(bucket, moment, stamp), atMs, signal);
      if (list === null) continue;
      await mirror({ bucket, digests: new Digests(work), signal }, { work }, list.entries);
      return ok({ path: treeIn(work), storedMs: list.untilMs, ...flawsOf(list, moment) });
    }
    const reason = `The bucket has no copy of ${id} of ${service} from ${new Date(atMs).toISOString()} or before.`;
    return refused(refusal('copy-missing', reason));
  } catch (error) {
    const reason = `The files of the store ${id} of ${service} were not fetched: ${messageOf(error)}.`;
    return refused(refusal('files-not-fetched', reason));
  }
}

function flawsOf({ entries }: FileList, store: FilesMoment): Pick<FetchedFiles, 'flaws' | 'hasServer'> {
  const { losses, servers } = newReport();
  for (const file of filesOf(entries)) {
    const path = shown(file.path);
    const server = serverOf(join(treeIn(store.work), path), file.size);
    if (server !== null) servers.add(join(store.path, dirname(path)), server);
    if (file.torn === true) losses.add(join(store.path, path), 'changing');
  }
  return { flaws: [...servers.texts, ...losses.texts], hasServer: servers.texts.length > 0 };
}

/**
 * Finds the last list at or before `atMs`. It uses binary search, because a store that is copied continuously has a
 * list for every second.
 */
async function lastBefore(lists: Lists, atMs: number, signal: AbortSignal): Promise<FileList | null> {
  let last: FileList | null = null;
  for (let among = await lists.all(); among.length > 0;) {
    const middle = Math.floor(among.length / 2);
    const list = await lists.read(among[middle]?.position ?? 0, signal);
    if (list.untilMs <= atMs) last = list;
    among = list.untilMs <= atMs ? among.slice(middle + 1) : among.slice(0, middle);
  }
  return last;
}
