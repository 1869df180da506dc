// Which of a service's recent versions were good. All lists have the latest version first.
import { lastGoodVersion } from '@idunn/authority';
import { codeVersionOf } from '@idunn/config';
import { ErrorComparison } from './comparison.ts';
import {
  countPages,
  isBad,
  type LoggedRequest,
  mostlyFails,
  type PageCounts,
  pageOf,
  withOlderCounts,
} from './pages.ts';
import type { ServedVersion } from './record.ts';

const LIMITS = { versions: 32, storedPages: 200 } as const;
/** Once a version has been live this long without an incident, its errors count as normal, however many they are. */
const ACCEPTED_MS = 86_400_000;
/** If a page's last responses were good this many times, its errors were an outage and not the version's fault. */
const RECOVERED_REQUESTS = 10;

/** The versions before the live one, with what the access log adds about them. */
export interface JudgedVersions {
  readonly earlier: readonly ServedVersion[];
  /** The error counts of each version, by the id of its transaction. */
  readonly counts: ReadonlyMap<string, PageCounts>;
  /** The error counts that a new version is compared with. */
  readonly normal: PageCounts;
}

/** The version whose release the engine must retain. */
export const versionToRetain = (versions: readonly ServedVersion[]): ServedVersion | null =>
  lastGoodVersion(versions.filter(({ isLeft }) => !isLeft));

/** Ends the live version at `switchMs`, and puts the next one first. */
export function withNextVersion(
  versions: readonly ServedVersion[],
  next: ServedVersion,
  { switchMs, isRollback }: { readonly switchMs: number; readonly isRollback: boolean },
): ServedVersion[] {
  // A rollback marks the versions that it goes back past with `isLeft`. Idunn never returns to those, because a person
  // may roll back for a fault that causes no errors.
  const exact = versions.findIndex(({ release }) => release === next.release);
  // If the domains have changed, a rollback seals the old commit as a new release, so look for the commit instead.
  const returnsTo = exact === -1 ? versions.map(codeVersionOf).indexOf(codeVersionOf(next)) : exact;
  const isLeft = (at: number): boolean => isRollback && (returnsTo === -1 || at < returnsTo);
  const ended = versions.map(
    (one, at): ServedVersion => ({ untilMs: switchMs, ...one, ...(isLeft(at) && { isLeft: true }) }),
  );

  const good = versionToRetain(ended);
  const sinceMs = Math.min(switchMs - ACCEPTED_MS, good?.sinceMs ?? switchMs);
  const isRecent = ({ untilMs = switchMs }: ServedVersion, at: number): boolean =>
    untilMs > sinceMs && at < LIMITS.versions;
  return [next, ...ended.filter((one, at) => one === good || isRecent(one, at))];
}

/** Judges the versions whose own watch gave no verdict, as after several deployments in quick succession. */
export function judgeVersions(versions: readonly ServedVersion[], log: readonly LoggedRequest[]): JudgedVersions {
  const judged: ServedVersion[] = [];
  const counts = new Map<string, PageCounts>();
  let normal: PageCounts = new Map();
  for (const { pages = {}, ...version } of versions.toReversed()) {
    const requests = log.filter(({ atMs }) => atMs >= version.sinceMs && atMs < (version.untilMs ?? 0));
    const pageCounts = new Map([...countPages(requests), ...Object.entries(pages)]);
    const verdict = version.verdict === 'unproven' ? verdictOf(version, requests, normal) : version.verdict;
    if (verdict === 'good' && liveMs(version) >= ACCEPTED_MS) normal = pageCounts;
    else if (verdict !== 'bad') normal = withOlderCounts(pageCounts, normal);
    counts.set(version.transaction, pageCounts);
    judged.unshift({ ...version, verdict });
  }

  const good = versionToRetain(judged);
  const earlier = judged.map((one) => (one === good ? { ...one, pages: busiest(counts.get(one.transaction)) } : one));
  return { earlier, counts, normal };
}

function verdictOf(
  version: ServedVersion,
  requests: readonly LoggedRequest[],
  normal: PageCounts,
): ServedVersion['verdict'] {
  const comparison = new ErrorComparison(normal, version.excused);
  for (const ofPage of Map.groupBy(requests, pageOf).values()) {
    const last = ofPage.slice(-RECOVERED_REQUESTS);
    for (const request of last.some(isBad) ? ofPage : ofPage.filter((one) => !isBad(one))) comparison.add(request);
  }
  const result = comparison.judge();
  // Errors from a single client count only on a page that worked before. Elsewhere that client may be a scanner.
  const hadRise = result.kind === 'rise' && (!result.isOneClient || normal.has(result.group));
  if (hadRise && liveMs(version) < ACCEPTED_MS) return 'bad';
  return new ErrorComparison(countPages(requests)).whyNoBasis === null ? 'good' : 'unproven';
}

const liveMs = ({ sinceMs, untilMs = sinceMs }: ServedVersion): number => untilMs - sinceMs;

const busiest = (counts: PageCounts = new Map()): NonNullable<ServedVersion['pages']> =>
  Object.fromEntries([...counts].sort(([, a], [, b]) => b.of - a.of).slice(0, LIMITS.storedPages));

/**
 * The last version that was good for the page that fails now. A version that has answered the page is preferred. One
 * that was replaced during its watch, before anybody asked for the page, may have the same fault.
 */
export function lastGoodFor(
  { earlier, counts }: JudgedVersions,
  { page, watchMs, isRollback }: { readonly page: string; readonly watchMs: number; readonly isRollback: boolean },
): ServedVersion | null {
  const countOf = ({ transaction }: ServedVersion) => counts.get(transaction)?.get(page);
  const among = (isFit: (version: ServedVersion) => boolean): ServedVersion | null =>
    lastGoodVersion(earlier.filter((one) => one.verdict === 'bad' || isFit(one)));
  // If a rollback itself brings errors, the version that it left may be the good one.
  const isPossible = (one: ServedVersion): boolean =>
    (isRollback || !one.isLeft) && !mostlyFails(countOf(one) ?? { bad: 0, of: 0 });
  const isProven = (one: ServedVersion): boolean => countOf(one) !== undefined || liveMs(one) >= watchMs;
  const [proven, latest] = [among((one) => isPossible(one) && isProven(one)), among(isPossible)];
  return proven !== null && countOf(proven) !== undefined ? proven : latest;
}
