import { type Clock, type Outcome, type Refusal, refusal, refused, type Timers } from '@idunn/kernel';
import { backgroundWork, isAwaited, type KillNote, noteKill, sampleCpu } from '@idunn/kernel/helper';
import type { ReleaseProgress } from '@idunn/release';
import { oomKills } from '../memory.ts';
import { reportWaiting } from './report-waiting.ts';
import { describeShortage, diskGauges, type Gauge, MORE_MEMORY } from './room.ts';
import { WorkWatch } from './watch.ts';

/**
 * At `nice` 10, work has a tenth of a service's weight. A rehearsal has a third, because it predicts the pause.
 * Work that starves gets more from its `CpuFloor`.
 */
const KINDS = {
  build: {
    name: 'The build',
    code: 'step-failed',
    nice: 10,
    otherwise: ' Or make the build smaller, for example with fewer parallel jobs, or build on another machine.',
  },
  rehearsal: { name: 'The rehearsal', code: 'rehearsal-failed', nice: 5, otherwise: '' },
  backup: { name: 'The backup', code: 'backup-no-space', nice: 10, otherwise: '' },
  images: { name: 'The copy of an image', code: 'backup-no-space', nice: 10, otherwise: '' },
  verification: { name: 'The check of the backup', code: 'backup-no-space', nice: 5, otherwise: '' },
} as const;

const STARVED = { leastMs: 10_000, share: 3 / 4 } as const;

/**
 * How other programs report a kill: by the signal, by a shell's status or message, or in Go's words. The plain word
 * "killed" does not count, because Idunn uses it for its own kills, as after a timeout.
 */
const KILLED = /SIGKILL|\b137\b|Killed\b|signal: killed|killed by signal/;
/** With these codes, the refusal names a signal that Idunn sent. Only the program's output can show another kill. */
const OWN_KILLS: ReadonlySet<Refusal['code']> = new Set(['step-timed-out', 'step-output-limit', 'step-not-ended']);

export interface BackgroundOptions {
  readonly clock: Clock;
  readonly timers: Timers;
  readonly gaugesOf: (kind: keyof typeof KINDS) => readonly Gauge[];
  /** Deletes what Idunn can make again, and what failed builds left. Must not throw. */
  readonly freeCaches: () => Promise<void>;
  readonly countKills?: () => number;
  readonly sample?: typeof sampleCpu;
}

interface WorkOptions {
  /** Where this work writes, besides the usual directories of its kind. */
  readonly directories?: readonly string[];
  /** Receives reports of how long the work has waited. */
  readonly progress?: ReleaseProgress | undefined;
}

/** Runs work so that it yields to what serves. `work` must end soon after its signal is aborted. */
export type InBackground = <T>(
  kind: keyof typeof KINDS,
  signal: AbortSignal,
  work: (signal: AbortSignal) => Promise<Outcome<T>>,
  options?: WorkOptions,
) => Promise<Outcome<T>>;

/** For a driver that was given no `InBackground`. */
export const inForeground: InBackground = (_kind, signal, work) => work(signal);

/**
 * The work's programs get less CPU and are killed first. It is cancelled before memory or a disk runs out. None of that
 * applies while a service that is down waits for the work.
 */
export function createBackground(options: BackgroundOptions): InBackground {
  const { clock, timers, gaugesOf, freeCaches, countKills = oomKills, sample = sampleCpu } = options;
  return async (kind, outer, work, { directories = [], progress = () => {} } = {}) => {
    if (isAwaited()) return work(outer);
    const { name, code, nice, otherwise } = KINDS[kind];
    const [killsBefore, startedMs] = [countKills(), clock.monotonicMs()];
    const gauges = [...gaugesOf(kind), ...directories.flatMap(diskGauges)];
    const onWaited = reportWaiting(name, progress);
    const watch = new WorkWatch({ clock, timers, sample, nice, gauges, onWaited, onTight: () => void freeCaches() });
    const run = async () => work(AbortSignal.any([outer, watch.signal]));
    const outcome = await backgroundWork.run(watch, run).catch((error: unknown) => {
      if (watch.signal.aborted) return refused(refusal(code, name));
      watch.end();
      throw error;
    });
    const shortage = watch.end();
    // This work may be a part of other background work, whose refusal then quotes the failure.
    if (watch.killNote !== null) noteKill(watch.killNote);
    if (outcome.ok || outer.aborted) return outcome;
    if (shortage === null) {
      const why = withWaiting(outcome.refusal, watch.waitedMs(), clock.monotonicMs() - startedMs);
      return refused(countKills() > killsBefore ? withKill(why, watch.killNote, otherwise) : why);
    }
    if (shortage.resource !== 'memory') await freeCaches();
    const { cause, remedy } = describeShortage(shortage, shortage.read());
    const reason = `${name} was stopped to protect the running services: ${cause}.`;
    const lastLines = lastLinesOf(outcome.refusal);
    return refused(refusal(code, reason, { remedy: remedy + otherwise, ...(lastLines && { detail: { lastLines } }) }));
  };
}

const lastLinesOf = ({ detail }: Refusal): string[] | undefined =>
  (Object(detail) as { lastLines?: string[] }).lastLines;

/** Adds the waiting time to the refusal of work that mostly waited, because that may be why it timed out. */
function withWaiting(why: Refusal, waitedMs: number, tookMs: number): Refusal {
  if (waitedMs < Math.max(STARVED.leastMs, STARVED.share * tookMs)) return why;
  const [waited, took] = [waitedMs, tookMs].map((ms) => Math.round(ms / 1_000));
  const busy = `The machine was busy: this work waited for ${waited} of its ${took} s.`;
  return { ...why, remedy: `${why.remedy} ${busy} If it ran out of time, try again under less load.` };
}

/** Adds to a refusal that the kernel killed the work for lack of memory, unless a driver has explained the kill. */
function withKill(why: Refusal, kill: KillNote | null, otherwise: string): Refusal {
  if (kill === 'explained') return why;
  const showsKill = OWN_KILLS.has(why.code)
    ? lastLinesOf(why)?.some((line) => KILLED.test(line))
    : KILLED.test(JSON.stringify([why.reason, why.detail]));
  if (kill === null && !showsKill) return why;
  const reason = `${why.reason} Memory ran out meanwhile, and the kernel killed a process.`;
  return { ...why, reason, remedy: MORE_MEMORY + otherwise };
}
