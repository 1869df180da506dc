// Hooks that load the daemon's history as a timeline, and find the deployments in it.

import type { Answer, History } from '@idunn/client';
import { commitText, readUntil, timelineOf } from '@idunn/client/timeline';
import { useEffect, useMemo, useState } from 'react';
import { get } from '../../api.ts';

const DAY_MS = 86_400_000;
const RECENT_LINES = 30;
/**
 * One request fetches `perLine` history entries for each timeline line, but at most `limit`. A deployment's line takes
 * about six entries of a brief history.
 */
const PAGE = { perLine: 12, limit: 1_000 } as const;
/**
 * Limits the requests to one for every `linesEach` lines, or to `ofMonth` if only a time span is asked for. Each
 * request may make the daemon search weeks of a frequent job's runs.
 */
const READS = { linesEach: 15, ofMonth: 4 } as const;

/** The timeline of one subject or of all, with at least `lines` entries, and back to `sinceMs`. */
export function useTimeline(subject: string | undefined, version: unknown, lines: number, sinceMs: number = Infinity) {
  const [last, setLast] = useState<{ subject: string | undefined; answer: Answer<History> }>();
  useEffect(() => {
    const controller = new AbortController();
    const read = ({ limit, before }: { limit: number; before?: number }) => {
      const query = {
        brief: 'true',
        limit: `${limit}`,
        ...(subject && { subject }),
        ...(before && { before: `${before}` }),
      };
      return get<History>(`/v1/history?${new URLSearchParams(query)}`, controller.signal);
    };

    let readsLeft = Math.ceil(lines / READS.linesEach) || READS.ofMonth;
    const isEnough = (history: History): boolean =>
      --readsLeft === 0 ||
      ((history.entries.at(-1)?.atMs ?? Infinity) <= sinceMs && timelineOf(history, subject).length >= lines);
    void readUntil(read, isEnough, Math.min(lines * PAGE.perLine || PAGE.limit, PAGE.limit)).then(
      (answer) => controller.signal.aborted || setLast({ subject, answer }),
    );
    return () => controller.abort();
  }, [subject, version, lines, sinceMs]);

  const answer = last?.subject === subject ? last?.answer : undefined;
  const entries = useMemo(() => (answer?.ok ? timelineOf(answer.value, subject) : null), [answer]);
  const hasMore = answer?.ok === true && (answer.value.next !== null || (entries?.length ?? 0) > lines);
  return { entries, hasMore, refusal: answer?.ok === false ? answer.refusal : null };
}

/** A service's newest timeline entries. `codeOf` formats a commit, and adds its subject if an entry has that commit. */
export function useRecentCode(target: string, version = '') {
  const { entries } = useTimeline(target, version, RECENT_LINES);
  const codeOf = (commit: string): string => commitText(entries?.find((one) => one.commit === commit) ?? { commit });
  return { entries, codeOf };
}

/** The deployments and rollbacks that went live since `sinceMs`, oldest first. */
export function useDeployments(
  target: string,
  sinceMs: number,
  version: string,
): readonly { atMs: number; label: string }[] {
  // Round down to whole days, so that small changes of `sinceMs` do not fetch the history again.
  const { entries } = useTimeline(target, version, 0, (Math.floor(sinceMs / DAY_MS) - 1) * DAY_MS);
  const live = (entries ?? [])
    .filter(({ liveAtMs = -1, isOfSettings }) => liveAtMs >= sinceMs && !isOfSettings)
    .toReversed();
  return useMemo(
    () => live.map((entry) => ({ atMs: entry.liveAtMs ?? 0, label: `${entry.title} ${commitText(entry)}` })),
    [entries, live.length],
  );
}
