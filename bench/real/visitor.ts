import { setTimeout as pause } from 'node:timers/promises';
import { ask } from '../../tests/e2e/lib/world.ts';
import type { Contestant } from './app.ts';

/** Between two requests: the build runs on the same cores. */
const THINK_MS = 25;
/** After the command has ended. */
const GIVE_UP_MS = 120_000;

export interface Visit {
  /** From the start of the command to the first answer of the new version. */
  readonly liveMs: number;
  /** From a request to the next good answer, however many tries that took. */
  readonly longestWaitMs: number;
  readonly failed: number;
}

/** One visitor asks for `/version` until `command` has ended and `version` has answered. */
export async function visit(
  { url, changesInPlace }: Pick<Contestant, 'url' | 'changesInPlace'>,
  version: number,
  command: () => unknown,
): Promise<Visit> {
  const begunMs = performance.now();
  let endedMs: number | null = null;
  const broken = new AbortController();
  const running = (async () => command())().then(
    () => void (endedMs = performance.now()),
    (error: unknown) => {
      broken.abort();
      throw error;
    },
  );
  const visiting = async (): Promise<Visit> => {
    let [liveMs, longestWaitMs, failed] = [Number.NaN, 0, 0];
    let waitsSinceMs: number | null = null;
    while (!broken.signal.aborted) {
      waitsSinceMs ??= performance.now();
      const mayBeLive = changesInPlace !== true || endedMs !== null;
      const answer = await ask(url, '/version').catch(() => null);
      const nowMs = performance.now();
      if (answer?.status === 200) {
        longestWaitMs = Math.max(longestWaitMs, nowMs - waitsSinceMs);
        waitsSinceMs = null;
        if (mayBeLive && Number.isNaN(liveMs) && answer.body.includes(`version-${version}`)) liveMs = nowMs - begunMs;
        if (endedMs !== null && !Number.isNaN(liveMs)) break;
      } else failed += 1;
      if (endedMs !== null && nowMs > endedMs + GIVE_UP_MS) throw new Error(`version ${version} does not answer`);
      await pause(THINK_MS);
    }
    return { liveMs, longestWaitMs, failed };
  };
  return (await Promise.all([visiting(), running]))[0];
}
