import { companionLaunch, type Plan } from '@idunn/config';
import { moment, type Refusal } from '@idunn/kernel';
import type { ScheduledJob } from '../../decisions/jobs/jobs.ts';
import type { RunEnd } from '../../decisions/jobs/run-end.ts';
import type { MachineEvidence } from '../../model/machine-evidence.ts';
import { machineFor } from '../../ports/engine-ports.ts';
import type { JobEnd, JobPort, JobProcess } from '../../ports/job-port.ts';
import type { JobState, RunningRun } from '../../records/jobs.ts';
import type { Admitted } from '../../records/target.ts';
import type { TargetActor } from '../actor/actor.ts';
import { type EngineCore, readOn } from '../core.ts';

/** Grace period for a job that is asked to stop. */
const GRACE_MS = 10_000;
/** Delay before retrying a failed driver call. */
const PAUSE_MS = 1_000;

interface Attempt {
  readonly process: JobProcess;
  /** Resolves when the start has finished: with `null`, or with the run's outcome if no process was started. */
  readonly begun: Promise<JobEnd | { readonly refusal: Refusal } | null>;
  isStopping: boolean;
  end: RunEnd | null;
  /**
   * The remote machine's status when the run was started or last checked. `null` if the run is known only from the
   * record.
   */
  seenOn: MachineEvidence | undefined | null;
}

const attemptOf = ({ run, attempt }: RunningRun): string => `${run}.${attempt}`;

/** Starts, awaits and stops the processes of a target's jobs, as their record requires. */
export class JobProcesses {
  readonly #core: EngineCore;
  readonly #actor: TargetActor;
  readonly #onEnd: () => void;
  /** By job. */
  readonly #attempts = new Map<string, Attempt>();
  readonly #pauses = new Set<() => void>();

  constructor(core: EngineCore, actor: TargetActor, onEnd: () => void) {
    this.#core = core;
    this.#actor = actor;
    this.#onEnd = onEnd;
  }

  /** Called once, right after the intent was written. An intent found in the record is only awaited, never started. */
  start(planned: ScheduledJob, running: RunningRun, { document, release }: Admitted, plan: Plan): void {
    const { target, standing } = this.#actor;
    const [{ id: job, processType }, { state }] = [planned, plan];
    const begin = async (): Attempt['begun'] => {
      // A transaction may have taken the target while the intent was written.
      if (standing?.document.activation !== document.activation) return { exit: null, isCutOff: true };
      const gone = (await this.#core.states?.whyNot(target, state)) ?? null;
      if (gone !== null) return { refusal: gone };
      const bound = processType === undefined ? undefined : { processType, attempt: attemptOf(running) };
      // The driver may read the secrets anew for a job of the binding. It gets the values that the version runs with.
      const { launch } = (bound && (await this.#core.ports.secrets?.planFor(plan, document.activation))) ?? plan;
      const request = { target, job, activation: document, release, state, launch: companionLaunch(launch, planned) };
      const started = await this.#port().start({ ...request, ...(bound && { bound }) });
      return started.ok ? null : { refusal: started.refusal };
    };
    const lost = (fault: unknown): null => {
      this.#core.fault(fault, target);
      return null;
    };
    const machine = this.#core.machines?.of(target)?.evidence;
    if (!this.#core.stopped) this.#await(job, running, begin().catch(lost), machine);
  }

  /** Awaits running jobs and stops those marked for stopping. Returns the exits that are known but not yet recorded. */
  async follow(states: readonly JobState[], machine?: MachineEvidence): Promise<ReadonlyMap<string, RunEnd>> {
    const ends = new Map<string, RunEnd>();
    for (const job of this.#attempts.keys()) {
      if (!states.some((state) => state.job === job && state.running !== null)) this.#attempts.delete(job);
    }
    for (const { job, running } of states) {
      if (running === null) continue;
      const { activation } = running;
      if (machine?.standing === 'destroyed') {
        ends.set(job, { exit: null, isCutOff: true, at: moment(this.#core.ports.clock), isLate: true });
        continue;
      }
      const attempt = this.#attempts.get(job) ?? this.#await(job, running, Promise.resolve(null), null);
      if (attempt.seenOn !== machine) await this.#lookFor(attempt, machine);
      if (attempt.end !== null) ends.set(job, attempt.end);
      else if (running.stopping !== null && !attempt.isStopping) {
        attempt.isStopping = true;
        void this.#retry(job, attempt, () => this.#port().stop({ activation, job }, GRACE_MS));
      }
    }
    return ends;
  }

  /** The jobs whose end has not been seen. */
  get running(): readonly string[] {
    return [...this.#attempts].flatMap(([job, { end }]) => (end === null ? job : []));
  }

  stop(): void {
    for (const cancel of this.#pauses) cancel();
  }

  /** Detects a run that ended unobserved, before its time limit or next scheduled time is applied to it (I10). */
  async #lookFor(attempt: Attempt, machine: MachineEvidence | undefined): Promise<void> {
    const { activation, job } = attempt.process;
    await readOn(this.#core, this.#actor.target, async () => {
      const isOpen = (await attempt.begun) === null && attempt.end === null;
      if (isOpen && !(await this.#port().runs({ activation, job }))) await this.#takeEnd(attempt);
    });
    attempt.seenOn = machine;
  }

  async #takeEnd(attempt: Attempt): Promise<void> {
    const end = (await attempt.begun) ?? (await this.#port().ended(attempt.process));
    const machine = this.#core.machines?.of(this.#actor.target)?.evidence;
    const isLate = machine !== attempt.seenOn;
    attempt.end ??= { ...end, at: moment(this.#core.ports.clock), isLate };
  }

  #await(job: string, running: RunningRun, begun: Attempt['begun'], seenOn: Attempt['seenOn']): Attempt {
    const process = { activation: running.activation, job, attempt: attemptOf(running) };
    const attempt: Attempt = { process, begun, isStopping: false, end: null, seenOn };
    this.#attempts.set(job, attempt);
    void this.#retry(job, attempt, () => this.#takeEnd(attempt).then(this.#onEnd));
    return attempt;
  }

  /** Retries a driver call until it succeeds, as long as this is the job's current attempt. */
  async #retry(job: string, attempt: Attempt, ask: () => Promise<void>): Promise<void> {
    await attempt.begun;
    if (this.#core.stopped || attempt.end !== null || this.#attempts.get(job) !== attempt) return;
    try {
      await ask();
    } catch (fault) {
      if (this.#core.stopped) return;
      this.#core.fault(fault, this.#actor.target);
      const cancel = this.#core.ports.timers.after(PAUSE_MS, () => {
        this.#pauses.delete(cancel);
        void this.#retry(job, attempt, ask);
      });
      this.#pauses.add(cancel);
    }
  }

  #port(): JobPort {
    const { jobs } = machineFor(this.#core.ports, this.#actor.target);
    if (jobs === undefined) throw new TypeError('the machine of this target runs no jobs');
    return jobs;
  }
}
