// Decides whether a crash is new with the watched version, and which version did not have it. Pure.
import type { Crash } from './crashes.ts';
import type { ProcessesSeen, ServedVersion } from './record.ts';

const TIMES = {
  /** A process that has exited before, or may exit by design, must now run this many times shorter. */
  shorter: 5,
  /** A version has shown that it does not crash once it has run this many times longer than a crash takes. */
  proven: 2,
} as const;

export interface SeenVersion {
  readonly version: ServedVersion;
  /** How its processes were doing when the next deployment began. */
  readonly processes: ProcessesSeen['processes'];
}

/** The earlier versions that Idunn may go back to, latest first, as far as their processes were seen. */
export function seenVersions(earlier: readonly ServedVersion[], history: readonly ProcessesSeen[]): SeenVersion[] {
  const [seen, failed]: [SeenVersion[], Set<string>] = [[], new Set()];
  for (const version of earlier) {
    const { release, verdict, isLeft, sinceMs, untilMs = sinceMs } = version;
    if (verdict === 'bad') failed.add(release);
    if (isLeft || failed.has(release)) continue;
    const { processes } = history.find(({ admittedMs }) => admittedMs >= sinceMs && admittedMs <= untilMs) ?? {};
    if (processes === undefined) break;
    seen.push({ version, processes });
  }
  return seen;
}

/** The version to go back to. `null` if the process did no better before the deployment. */
export function lastVersionWithout(
  crash: Crash,
  seen: readonly SeenVersion[],
  { switchMs, watchMs }: { readonly switchMs: number; readonly watchMs: number },
): SeenVersion | null {
  const before = ({ processes }: SeenVersion) => processes.find(({ name }) => name === crash.name);
  function didBetter(one: SeenVersion): boolean {
    const { runMs, hasExited } = before(one) ?? { runMs: null, hasExited: false };
    // A container that stays down may have ended before the switch, or be a long job that the old version began.
    if (crash.exits === 1 && crash.firstSinceMs < switchMs && !(crash.hasFailed && runMs !== 0)) return false;
    // A worker may exit with 0 after a number of jobs, and so more often when there is more to do.
    if (!crash.hasFailed && hasExited) return false;
    return (crash.hasFailed && !hasExited) || (runMs !== null && runMs > TIMES.shorter * crash.runMs);
  }
  // A version that was replaced during its watch may have had the same fault, without a verdict.
  const isSettled = ({ version: { verdict, sinceMs, untilMs = sinceMs } }: SeenVersion): boolean =>
    verdict === 'good' || untilMs - sinceMs >= watchMs;
  const recent = seen.slice(0, seen.findIndex(isSettled) + 1 || seen.length).filter(didBetter);
  const runMsOf = (one: SeenVersion): number => before(one)?.runMs ?? Number.MAX_SAFE_INTEGER;
  const proven = recent.find((one) => runMsOf(one) >= TIMES.proven * crash.runMs);
  return proven ?? recent.toSorted((a, b) => runMsOf(b) - runMsOf(a))[0] ?? null;
}
