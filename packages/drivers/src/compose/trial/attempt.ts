// Starts a build on a fresh copy of the live data, as one piece of background work.

import { projectOf, type StateContract } from '@idunn/config';
import { type Outcome, ok, refusal, refused } from '@idunn/kernel';
import { beginCounts, type CountAfter } from '../counts/project-counts.ts';
import type { StartServices } from '../counts/servers-alone.ts';
import { startProviders } from '../links/provider-copies.ts';
import type { DataCopy, RunnableProject } from '../ports.ts';
import { clearCopy, type IsolatedCopy } from './copy.ts';
import { changedInnoDbServers, stopAfterRecovery } from './innodb.ts';
import { copyLiveData, noteEditedFiles } from './layers.ts';
import { changedServices, withDependencies, withoutServices } from './services.ts';
import {
  type CopyStart,
  createNetworks,
  isolated,
  type NotStarted,
  type StartedCopy,
  startIsolated,
  yieldCopy,
} from './start.ts';
import { type DataFingerprints, fingerprintsOf } from './written.ts';

export interface FreshStart extends StartedCopy {
  readonly data: DataCopy;
  readonly copyMs: number;
  /** The fingerprints of the data before the start. */
  readonly fingerprints: DataFingerprints;
  /** Set if the data was counted before the start. */
  readonly countAfter: CountAfter | undefined;
  /** The servers that had started for that count, and how long they took. `tookMs` does not include that. */
  readonly ahead: { readonly services: readonly string[]; readonly tookMs: number };
}

export type CopyAttempt<T> = { readonly ok: true; readonly value: T } | NotStarted;

const lackOfRoom = (reason: string): NotStarted => {
  const because = reason.replace(/^.* to protect the running services: |\.$/g, '');
  return { ok: false, failure: { kind: 'room', service: null, because, lastLines: [] } };
};

/** Runs `work` as background work. A shortage of memory or disk is returned as a failed start, not as a refusal. */
export async function yielding<T>(
  copy: IsolatedCopy,
  progress: CopyStart['progress'],
  outer: AbortSignal,
  work: (signal: AbortSignal) => Promise<Outcome<CopyAttempt<T>>>,
): Promise<Outcome<CopyAttempt<T>>> {
  const over = new AbortController();
  let watched = outer;
  const run = async (signal: AbortSignal): Promise<Outcome<CopyAttempt<T>>> => {
    watched = signal;
    yieldCopy(copy);
    const outcome = await work(AbortSignal.any([signal, over.signal])).finally(() => over.abort());
    return signal.aborted ? refused(refusal('rehearsal-failed', 'The rehearsal was withdrawn.')) : outcome;
  };
  const outcome = await copy.context.inBackground('rehearsal', outer, run, { progress });
  if (outcome.ok || outer.aborted) return outcome;
  return watched.aborted || outcome.refusal.code.includes('no-space')
    ? ok(lackOfRoom(outcome.refusal.reason))
    : outcome;
}

/** Starts some services and what they need. They keep running when the whole project starts. */
async function startAlone(
  copy: IsolatedCopy,
  start: CopyStart,
  services: readonly string[],
  signal: AbortSignal,
): Promise<boolean> {
  const { model } = start.project;
  const needed = withDependencies(model, services);
  const others = Object.keys(model.services).filter((name) => !needed.has(name));
  const project = { ...start.project, model: withoutServices(model, others) };
  const started = await startIsolated(copy, { ...start, project, progress: undefined }, signal);
  if (started.ok) started.visitor.close();
  else await clearCopy(copy);
  return started.ok;
}

/** Lets the live version's MySQL or MariaDB recover on the copy. If that fails, the new version's start shows why. */
async function recoverWithOldServers(
  copy: IsolatedCopy,
  start: CopyStart,
  old: RunnableProject,
  signal: AbortSignal,
): Promise<void> {
  const servers = (await changedInnoDbServers(old, start.project)).filter((name) => !start.leftOut.has(name));
  if (servers.length === 0) return;
  start.progress?.({
    step: 'trial',
    text: `starting and stopping the live version of ${servers.join(', ')} on the copy`,
  });
  if (!(await startAlone(copy, { ...start, project: old, runsOneOffs: false }, servers, signal))) return;
  await stopAfterRecovery(copy, servers, start.timeoutMs, signal);
  await clearCopy(copy);
}

/** The services that may start ahead of the others. With providers none may, as those bring the shared networks. */
function unchangedIn({ project, leftOut }: CopyStart, old: RunnableProject | undefined): readonly string[] {
  if (old === undefined || projectOf(project.launch)?.providers?.length) return [];
  const changed = changedServices(old.model, project.model);
  return Object.keys(project.model.services).filter((name) => !changed.includes(name) && !leftOut.has(name));
}

/**
 * Copies the data, starts the project, and calls `then` while the containers run. The outer outcome is a refusal if the
 * machine or the live data is at fault. The inner `CopyAttempt` says whether the build started.
 */
export function attempt<T>(
  copy: IsolatedCopy,
  start: CopyStart & {
    readonly state: StateContract;
    readonly countsData?: boolean;
    /** The version whose servers have written the data, if it is another one. */
    readonly writtenBy?: RunnableProject | undefined;
    /** Converts the copy before the start. */
    readonly upgrade?: { run(signal: AbortSignal): Promise<Outcome<unknown>> } | null;
  },
  outer: AbortSignal,
  then: (started: FreshStart, signal: AbortSignal) => Promise<T>,
): Promise<Outcome<CopyAttempt<T>>> {
  const { context } = copy;
  const { state, progress } = start;
  return yielding<T>(copy, progress, outer, async (signal) => {
    const cleared = await clearCopy(copy);
    if (!cleared.ok) return cleared;
    const countBefore = start.countsData
      ? await beginCounts({
          context,
          project: start.project,
          state,
          unchanged: unchangedIn(start, start.writtenBy),
          signal,
        })
      : undefined;
    const beganMs = context.clock.monotonicMs();
    const copying = copyLiveData(copy, start, signal);
    await Promise.allSettled([copying, createNetworks(copy, start)]);
    const data = await copying;
    copy.size = data.ok ? data.value : undefined;
    if (!data.ok) return data;
    await using afterwards = new AsyncDisposableStack();
    // A start that fails, or fills the disk, may show just as well that it changes files in place.
    if (data.value.linkedBytes > 0) afterwards.defer(() => noteEditedFiles(copy, start, outer));
    const copyMs = context.clock.monotonicMs() - beganMs;
    if (start.writtenBy) await recoverWithOldServers(copy, start, start.writtenBy, signal);
    const measuring = isolated(copy, start).then(fingerprintsOf);
    let ahead: FreshStart['ahead'] = { services: [], tookMs: 0 };
    const startServers: StartServices = async (services) => {
      // A new server cannot start on files that still await their upgrade.
      if (start.upgrade) return false;
      await measuring;
      const sinceMs = context.clock.monotonicMs();
      const areUp = await startAlone(copy, start, services, signal);
      if (areUp) ahead = { services, tookMs: context.clock.monotonicMs() - sinceMs };
      return areUp;
    };
    const [fingerprints, countAfter] = await Promise.all([measuring, countBefore?.(startServers)]);
    const upgraded = await start.upgrade?.run(signal);
    if (upgraded?.ok === false) return upgraded;
    const started = (await startProviders(copy, start, signal)) ?? (await startIsolated(copy, start, signal));
    if (!started.ok) return ok(started);
    const fresh = { ...started, data: data.value, copyMs, fingerprints, countAfter, ahead };
    return ok({ ok: true, value: await then(fresh, signal) });
  });
}
