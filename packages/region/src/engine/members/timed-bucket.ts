import { type Clock, unknown } from '@idunn/kernel';
import type { RegionView } from '../../model/view.ts';
import type { Bucket } from '../../ports/bucket.ts';
import { unreachable } from '../change.ts';

const QUICK_MS = 1_000;
/** The bucket is read every second. If the last reply is older than this, a request must be hanging. */
const RECENT_MS = 3_000;
const STOPPED = 'the daemon is stopping';

/** A bucket that tracks its own latency and failures. */
export interface TimedBucket extends Required<Bucket> {
  isQuick(): boolean;
  health(): RegionView['bucket'];
  /** No request is sent from now on. */
  close(): void;
}

export function timedBucket(bucket: Bucket, clock: Clock): TimedBucket {
  let lastReply: { readonly atMs: number; readonly tookMs: number } | null = null;
  let problem: string | null = null;
  let isClosed = false;
  const createdMs = clock.monotonicMs();
  const quietMs = (): number => clock.monotonicMs() - (lastReply?.atMs ?? createdMs);

  async function timed<T extends { readonly kind: string; readonly because?: string }>(answer: Promise<T>): Promise<T> {
    const fromMs = clock.monotonicMs();
    const result = await answer;
    problem = result.because ?? null;
    if (problem === null) lastReply = { atMs: clock.monotonicMs(), tookMs: clock.monotonicMs() - fromMs };
    return result;
  }

  return {
    get: async (key) => (isClosed ? unknown(STOPPED) : timed(bucket.get(key))),
    list: async (prefix) => (isClosed ? unknown(STOPPED) : timed(bucket.list(prefix))),
    put: async (key, bytes, condition) =>
      isClosed ? { kind: 'unknown', because: STOPPED } : timed(bucket.put(key, bytes, condition)),
    remove: async (keys) => (isClosed || bucket.remove === undefined ? unreachable(STOPPED) : bucket.remove(keys)),
    isQuick: () => problem === null && lastReply !== null && lastReply.tookMs <= QUICK_MS && quietMs() <= RECENT_MS,
    health: () =>
      problem === null && quietMs() <= RECENT_MS
        ? { answerMs: lastReply && Math.round(lastReply.tookMs), awayForMs: null, problem: null }
        : { answerMs: null, awayForMs: Math.round(quietMs()), problem: problem ?? 'no answer' },
    close(): void {
      isClosed = true;
    },
  };
}
