import type { PageRequest, PageResponse } from './ask.ts';
import type { PageContent } from './content.ts';

export const ROUND_LIMITS = {
  /** No request begins after this time, and no page gets its first request after half of it. */
  allRoundsMs: 60_000,
  /** With ten tries, a page that fails half of the time on both versions is blamed once in a million deployments. */
  tries: 10,
  /** A page that hangs or drops the connection gets fewer tries, because each try costs seconds. */
  slowTries: 3,
  repeatedPages: 20,
  /** The pause between rounds, so that the tries do not all fall into one bad moment. */
  roundMs: 200,
  /** Lets the program log an error before the next request. */
  afterFaultMs: 20,
} as const;

/** The last response of a page, and how often it was asked. All responses before the last were alike. */
export interface PageResult extends PageResponse {
  readonly tries: number;
}

export interface ReplayedProgram {
  ask(request: PageRequest, index: number, read?: (content: PageContent) => void): Promise<PageResponse>;
  /** Starts the program again unless it is healthy. Returns whether it is healthy now. */
  recover(): Promise<boolean>;
  pause(ms: number): Promise<void>;
  nowMs(): number;
}

/** One website's part of a replay. Several websites share the replay's time. */
export interface ReplayTurn {
  /** How long the earlier websites took. */
  readonly spentMs: number;
  /** How many websites share the remaining time, including this one. */
  readonly websites: number;
}

/**
 * Requests each page once, then repeats the pages that keep failing or keep working, as `repeated` says. A page is
 * blamed only if the new version fails it every time and the old version never does. The results are in the order of
 * the requests. Pages that were never reached have no result.
 */
export async function askInRounds(
  requests: readonly PageRequest[],
  repeated: 'failing' | 'working',
  program: ReplayedProgram,
  { spentMs, websites }: ReplayTurn = { spentMs: 0, websites: 1 },
): Promise<readonly PageResult[]> {
  const results: PageResult[] = [];
  const begunMs = program.nowMs();
  const isDue = ({ fault, tries }: PageResult): boolean =>
    (fault === null) === (repeated === 'working') &&
    tries < (fault === 'hang' || fault === 'drop' ? ROUND_LIMITS.slowTries : ROUND_LIMITS.tries);
  const allRoundsMs = (ROUND_LIMITS.allRoundsMs - spentMs) / websites;
  let due = [...requests.entries()];
  for (let limitMs = allRoundsMs / 2; due.length > 0; limitMs = allRoundsMs) {
    for (const [index, request] of due) {
      if (program.nowMs() - begunMs >= limitMs) break;
      const response = await program.ask(request, index);
      results[index] = { ...response, tries: (results[index]?.tries ?? 0) + 1 };
      if (response.fault === null) continue;
      await program.pause(ROUND_LIMITS.afterFaultMs);
      // The pages that follow must not be blamed for one that blocked or ended the program.
      if (response.fault !== 'error' && !(await program.recover())) return results;
    }
    if (program.nowMs() - begunMs >= allRoundsMs) break;
    due = due.filter(([index]) => results[index] && isDue(results[index])).slice(0, ROUND_LIMITS.repeatedPages);
    if (due.length > 0) await program.pause(ROUND_LIMITS.roundMs);
  }
  return results;
}
