import { type BoundJob, type Plan, traitsOf } from '@idunn/config';
import { type HistoryDraft, moment, type Outcome, ok, type RequiredRecord, StoreFault } from '@idunn/kernel';
import { type AskedRun, askRun } from '../../decisions/jobs/ask-run.ts';
import { decideJobs, type JobHost, newJobState } from '../../decisions/jobs/jobs.ts';
import type { IncidentCode } from '../../model/incident-code.ts';
import type { JobState, JobsRecord } from '../../records/jobs.ts';
import type { Admitted, TargetRecord } from '../../records/target.ts';
import type { TargetActor } from '../actor/actor.ts';
import type { EngineCore } from '../core.ts';
import { put, type Versioned } from '../journal.ts';
import { JobProcesses } from './job-processes.ts';

/** Delay before retrying a failed read or write of the store. */
const PAUSE_MS = 1_000;

/**
 * Runs `decideJobs` for one target, independently of its actor, so no transaction waits for a job. Only the jobs record
 * survives a restart.
 */
export class JobRunner {
  readonly #core: EngineCore;
  readonly #actor: TargetActor;
  readonly #processes: JobProcesses;
  /** `stale` means that the record must be reloaded. */
  #record: Versioned<JobsRecord> | null | 'stale' = 'stale';
  #work: Promise<unknown> = Promise.resolve();
  #isAwake = false;
  #cancelTimer: (() => void) | null = null;

  constructor(core: EngineCore, actor: TargetActor) {
    this.#core = core;
    this.#actor = actor;
    this.#processes = new JobProcesses(core, actor, () => this.wake());
  }

  /**
   * Schedules a pass of the runner's loop. Pass `reread` if the target's records may have been removed, so that they
   * are loaded again.
   */
  wake(reread = false): void {
    if (reread) void this.#inTurn(() => Promise.resolve((this.#record = 'stale')));
    else if (this.#isAwake) return;
    this.#isAwake = true;
    this.#inTurn(() => {
      this.#isAwake = false;
      return this.#turn();
    }).catch((fault: unknown) => {
      this.#core.fault(fault, this.#actor.target);
      this.#wakeIn(PAUSE_MS);
    });
  }

  get running(): readonly string[] {
    return this.#processes.running;
  }

  ask(request: AskedRun): Promise<Outcome<string>> {
    return this.#inTurn(async () => {
      await this.#turn();
      const isAdmitted = (this.#actor.record?.value.admitted ?? null) !== null;
      const [states, now] = [await this.#states(), moment(this.#core.ports.clock)];
      // A job that was added during a deployment has no state yet.
      const bound = this.#core.ports.boundJobs?.of(request.target) ?? [];
      const added = bound.filter(({ id }) => states.every(({ job }) => job !== id));
      const all = [...states, ...added.map((job) => newJobState(job, now.wallMs))];
      const queued = askRun(all, isAdmitted, request, now);
      if (!queued.ok) return queued;
      await this.#persist(queued.value.states, queued.value.history);
      return ok(request.run.run);
    }).finally(() => this.wake());
  }

  /** Stops scheduling. Running jobs continue, and the next engine adopts them. */
  async stop(): Promise<void> {
    this.#cancelTimer?.();
    this.#processes.stop();
    await this.#work;
  }

  /** Runs `work` after all earlier work has settled, so that no two turns overlap. */
  #inTurn<T>(work: () => Promise<T>): Promise<T> {
    const done = this.#work.then(work);
    this.#work = done.catch(() => undefined);
    return done;
  }

  async #turn(): Promise<void> {
    const { ports, library, incidents, releases, machines } = this.#core;
    const { target } = this.#actor;
    while (!this.#core.stopped) {
      const machine = machines?.of(target)?.evidence;
      // While the machine is silent, no run starts, ends or is stopped. The runner is woken when the machine
      // reconnects.
      if (machine !== undefined && machine.standing !== 'attached' && machine.standing !== 'destroyed') return;

      const states = await this.#states();
      const ends = await this.#processes.follow(states, machine);
      const admitted = this.#actor.standing;
      const plan = admitted === null ? null : await library.plan(admitted.plan);
      const jobs = plan && jobsOf(plan, ports.boundJobs?.of(target));
      const host = admitted && plan && jobs && hostOf(admitted, plan, jobs, this.#actor.record?.value.arrival);
      const now = moment(ports.clock);
      const decision = decideJobs({ target, now, freshRun: ports.ids.fresh('run'), states, host, ends });
      if (decision.kind === 'rest') {
        incidents.report(target, this.#causes(states), 'jobs');
        return this.#wakeIn(decision.wakeInMs);
      }

      const { starts } = decision;
      // The build may have been revoked while the plan was loading.
      if (starts !== null && admitted !== this.#actor.standing) continue;
      const required = starts === null || admitted === null ? undefined : releases?.registry.required(admitted.build);
      await this.#persist(decision.states, decision.history, required === undefined ? [] : [required]);
      const running = decision.states.find(({ job }) => job === starts?.id)?.running;
      if (starts && running && admitted && plan) this.#processes.start(starts, running, admitted, plan);
    }
  }

  /** A target that is down reports no failing job, because no run could clear the failure. */
  #causes(states: readonly JobState[]): ReadonlyMap<IncidentCode, string> {
    const isUp = (this.#actor.record?.value.admitted ?? null) !== null;
    // A run on a lost node does not end, and blocks every later one (K4).
    const isInCluster = this.#core.machines?.of(this.#actor.target)?.evidence.isCluster === true;
    const failureOf = ({ job, running, failure }: JobState): string | null =>
      isInCluster && running?.stopping === 'timed-out'
        ? `job ${job} has passed its time limit, and runs again only once its node confirms that its pod has ended`
        : failure;
    const failures = isUp ? states.flatMap((state) => failureOf(state) ?? []) : [];
    return new Map(failures.length === 0 ? [] : [['job-failed', failures.join('; ')]]);
  }

  async #states(): Promise<readonly JobState[]> {
    if (this.#record === 'stale') this.#record = await this.#core.journal.read('jobs', this.#actor.target);
    return this.#record?.value.jobs ?? [];
  }

  async #persist(jobs: readonly JobState[], history: readonly HistoryDraft[], requires: RequiredRecord[] = []) {
    const { target } = this.#actor;
    const expected = this.#record === null || this.#record === 'stale' ? 'absent' : this.#record.generation;
    const value: JobsRecord | null = jobs.length === 0 ? null : { schema: 'idunn.jobs/v1', target, jobs };
    this.#record = 'stale';
    const result = await this.#core.journal.commit([put('jobs', target, value, expected)], history, { requires });
    if (result.kind !== 'committed') throw new StoreFault('store-write-failed', `jobs of ${target}: ${result.kind}`);
    this.#record = value === null ? null : { value, generation: result.generations[0] ?? 0 };
    this.#core.jobsChanged?.(target);
  }

  #wakeIn(delayMs: number | null): void {
    this.#cancelTimer?.();
    const isOver = delayMs === null || this.#core.stopped;
    this.#cancelTimer = isOver ? null : this.#core.ports.timers.after(Math.max(1, delayMs), () => this.wake());
  }
}

/** `null` while the jobs are unknown. None then starts, and none is forgotten (I10). */
export function jobsOf({ launch }: Plan, bound: readonly BoundJob[] | null | undefined): JobHost['jobs'] | null {
  if (launch.jobs !== undefined || bound === undefined) return launch.jobs ?? [];
  return bound?.map((job) => ({ ...job, program: launch.program })) ?? null;
}

const hostOf = (
  { document, admittedAt, transaction }: Admitted,
  { state }: Plan,
  jobs: JobHost['jobs'],
  arrival: TargetRecord['arrival'],
): JobHost => ({
  activation: document.activation,
  admittedAtMs: admittedAt.wallMs,
  ...(traitsOf(state).keepsUnchanged && { keepsRuns: true }),
  ...(arrival?.transaction === transaction && { dataUntilMs: arrival.dataUntilMs, jobsElsewhere: arrival.jobs }),
  jobs,
});
