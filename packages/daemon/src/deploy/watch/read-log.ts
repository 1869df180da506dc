import { messageOf } from '@idunn/kernel';
import { ErrorComparison } from './comparison.ts';
import type { LoggedRequest } from './pages.ts';
import type { Watch } from './record.ts';
import { requestsBefore, VanishedPages } from './vanished.ts';
import { type JudgedVersions, judgeVersions } from './versions.ts';
import { type Watched, watchMsOf } from './watched.ts';

export interface FollowedLog extends JudgedVersions {
  readonly comparison: ErrorComparison;
  readonly vanished: VanishedPages;
  /** Why new requests are no longer counted, or `null`. */
  lost: string | null;
}

/**
 * Reads the requests of the earlier versions, and goes on counting those from `switchMs`. If no comparison is possible,
 * returns the reason as a string.
 */
export async function readLog(
  world: Pick<Watched, 'accessLog'>,
  watch: Watch,
  switchMs: number,
  signal: AbortSignal,
): Promise<FollowedLog | string> {
  const [own, ...earlier] = watch.versions;
  const oldest = earlier.at(-1);
  if (oldest === undefined) return 'there is no earlier version to compare with';
  const opened = await world.accessLog(oldest.sinceMs, signal);
  if (!opened.ok) return opened.refusal.reason.replace(/\.$/, '');
  const batches = opened.value[Symbol.asyncIterator]();
  const read = async (take: (requests: LoggedRequest[]) => void): Promise<string | null> => {
    try {
      for (let next = await batches.next(); next.done !== true; next = await batches.next()) {
        if (next.value === 'end') return null;
        take(next.value.filter((one) => 'path' in one));
      }
      return 'the access log could not be read to the end';
    } catch (fault) {
      return `the access log could not be read: ${messageOf(fault)}`;
    }
  };
  let known: LoggedRequest[] = [];
  const unread = await read((requests) => {
    known = known.concat(requests);
  });
  if (unread !== null) return unread;
  const judged = judgeVersions(earlier, known);
  const before = requestsBefore(known, judged.earlier, watchMsOf(watch));
  const comparison = new ErrorComparison(judged.normal, own?.excused);
  const log: FollowedLog = { ...judged, comparison, vanished: new VanishedPages(before), lost: null };
  // A request that began before the switch may have gone to either version.
  const isNew = ({ atMs, durationMs }: LoggedRequest): boolean => atMs - durationMs >= switchMs;
  const count = (requests: LoggedRequest[]): void => {
    for (const request of requests.filter(isNew)) {
      log.comparison.add(request);
      log.vanished.add(request);
    }
  };
  count(known);
  // The reader closes its files when it ends, so it runs even if there is nothing to compare.
  void read(count).then((lost) => (log.lost = lost));
  return log.comparison.whyNoBasis ?? log;
}
