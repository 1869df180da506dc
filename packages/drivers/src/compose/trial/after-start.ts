// What a rehearsal finds out once the new version runs: its pages, its writes, and whether the old one survives.
import type { InspectionOrders, ReplayedPage } from '@idunn/authority';
import { checksOf } from '@idunn/config';
import { containersOf } from '../run/engine-api.ts';
import { isDeclaredOneOff } from '../run/services.ts';
import type { FreshStart } from './attempt.ts';
import { withChecks } from './checks.ts';
import type { IsolatedCopy } from './copy.ts';
import { hidingCredentials } from './credentials.ts';
import { inspectCopy, type TimedInspection } from './inspect.ts';
import { sendRequests } from './requests.ts';
import { type CopyStart, startIsolated } from './start.ts';
import { fingerprintsOf, writtenPaths } from './written.ts';

/**
 * The old version's time limit on the copy is `leastMs` plus a multiple of the new version's start time. The servers
 * are already running by then.
 */
const OLD_START = { leastMs: 20_000, timesNew: 3 } as const;
/** A page is tried at least this often, because one failure proves nothing. */
const LEAST_TRIES = 2;

export interface PassedTrial extends Pick<FreshStart, 'data' | 'copyMs'> {
  /** How long the whole project took to start, and how long the containers that the deployment starts took. */
  readonly startMs: number;
  readonly changedMs: number;
  readonly replayed: TimedInspection | null;
  /** See `writtenPaths`. `null` if the new version provably changed nothing. */
  readonly written: readonly string[] | null;
  /** `null` if the old version was not tried. */
  readonly old: { readonly breaks: readonly string[]; readonly tookMs: number } | null;
}

export interface FollowUp {
  readonly start: CopyStart;
  /** The live version, prepared for the same copy. */
  readonly old: Pick<CopyStart, 'project' | 'health'> | null;
  readonly orders: InspectionOrders | undefined;
}

export async function afterStart(
  copy: IsolatedCopy,
  started: FreshStart,
  { start, old, orders }: FollowUp,
  signal: AbortSignal,
): Promise<PassedTrial> {
  const { project, data, copyMs, tookMs, ahead } = started;
  const startMs = ahead.tookMs + tookMs;
  const names = Object.keys(project.model.services).filter((name) => !checksOf(project.launch).includes(name));
  const starts = names.filter((name) =>
    isDeclaredOneOff(project.model, name) ? start.runsOneOffs : start.changed.includes(name),
  );
  const changedMs = starts.length === 0 ? 0 : tookMs - (await headStartMs(copy, starts, ahead.services));

  if (orders?.requests.length) start.progress?.({ step: 'trial', text: 'sending real requests' });
  const inspected = orders ? await inspectCopy(copy, started, orders, signal) : null;
  started.visitor.close();

  // Only the old version can show whether it still works with what the new one has left in a provider.
  const elsewhere = (copy.providers ?? []).map(({ placement }) => `providers/${placement.target}`);
  const paths = [...writtenPaths(started.fingerprints, await fingerprintsOf(project)), ...elsewhere];
  // Unchanged files prove nothing if a container keeps running, because it may have the new version's writes in memory.
  const keepsAny = names.some((name) => !isDeclaredOneOff(project.model, name) && !start.changed.includes(name));
  const written = paths.length === 0 && (!keepsAny || starts.length === 0) ? null : paths;
  const checking = { context: copy.context, project, orders, progress: start.progress };
  const replayed = inspected && (await withChecks(inspected, checking, signal));
  const result = { data, copyMs, startMs, changedMs, replayed, written };
  if (written === null || old === null) return { ...result, old: null };

  const hasWorked = (page: ReplayedPage | undefined): boolean => page?.fault === null && page.tries > 0;
  const sent = orders?.requests ?? [];
  // The new version has used the sessions on this copy, so logged-in requests would prove nothing about the old one.
  const requests = sent
    .filter(({ isPrivate }, at) => !isPrivate && hasWorked(replayed?.inspection.pages[at]))
    .map(({ follow: _follow, ...request }) => request);
  const timeoutMs = Math.min(start.timeoutMs, OLD_START.leastMs + OLD_START.timesNew * startMs);
  return {
    ...result,
    old: await tryOld(
      copy,
      { ...start, ...hidingCredentials(old, sent), runsOneOffs: false, timeoutMs },
      requests,
      signal,
    ),
  };
}

/**
 * How long after the copy's first container the first of `starts` began. A real deployment saves that time, because its
 * unchanged containers keep running. The services that were `ahead` had a start of their own.
 */
async function headStartMs(
  { context, placement }: IsolatedCopy,
  starts: readonly string[],
  ahead: readonly string[],
): Promise<number> {
  const seen = await containersOf(context, placement.name);
  const all = seen.ok
    ? seen.value.filter(({ service, startedAtMs }) => startedAtMs > 0 && !ahead.includes(service))
    : [];
  const firstOf = (some: typeof all): number => Math.min(...some.map(({ startedAtMs }) => startedAtMs));
  const ms = firstOf(all.filter(({ service }) => starts.includes(service))) - firstOf(all);
  return Number.isFinite(ms) ? ms : 0;
}

/** Runs the old version on the copy, as an undo would. `requests` are those that worked in the new version. */
async function tryOld(
  copy: IsolatedCopy,
  start: CopyStart,
  requests: InspectionOrders['requests'],
  signal: AbortSignal,
): Promise<NonNullable<PassedTrial['old']>> {
  const { context } = copy;
  start.progress?.({ step: 'trial', text: 'trying the old version on the data that the new one left' });
  const beganMs = context.clock.monotonicMs();
  const started = await startIsolated(copy, { ...start, progress: undefined }, signal);
  const tookMs = context.clock.monotonicMs() - beganMs;
  if (!started.ok) return { breaks: [started.failure.because], tookMs };

  const replayed =
    requests.length === 0 ? null : await sendRequests(context, started, { requests, repeated: 'failing' });
  const failed = replayed?.pages.filter(
    ({ fault, tries }) => fault === 'drop' || (fault !== null && tries >= LEAST_TRIES),
  );
  // Record only the number of failures, because a request's path may contain a token.
  return { breaks: failed?.length ? [`${failed.length} of ${requests.length} real requests failed`] : [], tookMs };
}
