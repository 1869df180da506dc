import { MachineSilent } from '@idunn/authority';
import type { DeepReadonly, MachineDisks } from '@idunn/client';
import { type Clock, messageOf, type Timers, within } from '@idunn/kernel';

/**
 * The pause between two measurements. Even if somebody keeps asking, a machine measures at most a twentieth of the
 * time.
 */
const REST = { leastMs: 60_000, factor: 20, afterFailureMs: 10_000 };
/** The request that starts a measurement waits this long for it, which is enough for a small server. */
const ANSWER_WITHIN_MS = 1_500;
const MEASURE_LIMIT_MS = 1_800_000;

type Disks = DeepReadonly<MachineDisks['disks']>;

export interface DiskSurveysDeps {
  /** Measures a machine's disks. Returns `undefined` if its agent is too old for that. */
  readonly measure: (machine: string, signal: AbortSignal) => Promise<Disks | undefined>;
  readonly clock: Pick<Clock, 'monotonicMs' | 'wallMs'>;
  readonly timers: Timers;
}

interface Survey {
  running: AbortController | null;
  dueMs: number;
  measuredAt: string | null;
  problem: string | null;
  disks: Disks;
}

/** What fills each machine's disks. Only a request starts a measurement, so this costs nothing at rest. */
export class DiskSurveys {
  readonly #deps: DiskSurveysDeps;
  readonly #surveys = new Map<string, Survey>();

  constructor(deps: DiskSurveysDeps) {
    this.#deps = deps;
  }

  /** Answers with the last measurement, and starts the next in the background if it is due. */
  async read(machine: string, withinMs = ANSWER_WITHIN_MS): Promise<DeepReadonly<MachineDisks>> {
    const { clock, timers } = this.#deps;
    const first: Survey = { running: null, dueMs: 0, measuredAt: null, problem: null, disks: [] };
    const survey = this.#surveys.get(machine) ?? first;
    this.#surveys.set(machine, survey);
    if (survey.running === null && survey.dueMs <= clock.monotonicMs()) {
      await within(timers, withinMs, this.#measure(machine, survey));
    }
    const { running, measuredAt, problem, disks } = survey;
    return { schema: 'idunn.machine-disks/v1', isMeasuring: running !== null, measuredAt, problem, disks };
  }

  /** Drops the last measurement and one that is running, because files were deleted. The next `read` measures. */
  forget(machine: string): void {
    this.#surveys.get(machine)?.running?.abort();
    this.#surveys.delete(machine);
  }

  stop(): void {
    for (const { running } of this.#surveys.values()) running?.abort();
  }

  async #measure(machine: string, survey: Survey): Promise<void> {
    const { measure, clock, timers } = this.#deps;
    const [running, begunMs] = [new AbortController(), clock.monotonicMs()];
    const withdraw = timers.after(MEASURE_LIMIT_MS, () => running.abort(new Error('The measurement took too long.')));
    survey.running = running;
    try {
      const disks = await measure(machine, running.signal);
      if (disks === undefined) survey.problem = `The agent of ${machine} is not connected, or needs an upgrade.`;
      else Object.assign(survey, { disks, problem: null, measuredAt: new Date(clock.wallMs()).toISOString() });
    } catch (fault) {
      survey.problem = fault instanceof MachineSilent ? `${machine} does not answer.` : messageOf(fault);
    }
    withdraw();
    const endedMs = clock.monotonicMs();
    const leastMs = survey.problem === null ? REST.leastMs : REST.afterFailureMs;
    survey.dueMs = endedMs + Math.max(leastMs, REST.factor * (endedMs - begunMs));
    survey.running = null;
  }
}
