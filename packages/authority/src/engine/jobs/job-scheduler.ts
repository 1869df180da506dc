import { type BoundJob, nextTime } from '@idunn/config';
import { moment, type Outcome } from '@idunn/kernel';
import { askRun } from '../../decisions/jobs/ask-run.ts';
import { newJobState } from '../../decisions/jobs/jobs.ts';
import { jobsWhileAsleep } from '../../decisions/region/asleep.ts';
import { type DeployEvidence } from '../../decisions/steps/evidence.ts';
import { isFurther } from '../../model/replica-name.ts';
import type { JobState } from '../../records/jobs.ts';
import { requesterIn } from '../../records/requester.ts';
import { releaseUp, sleepingArrivalOf } from '../../records/target.ts';
import type { TargetActor } from '../actor/actor.ts';
import type { JobView, Requester } from '../api.ts';
import type { EngineCore } from '../core.ts';
import { JobRunner, jobsOf } from './job-runner.ts';

/** The jobs of the fleet. A target that has none costs nothing here. */
export class JobScheduler {
  readonly #core: EngineCore;
  /** Each runner, with a fingerprint of the target state that it last saw. */
  readonly #runners = new Map<TargetActor, { readonly runner: JobRunner; seen: string }>();
  readonly #recorded = new Set<string>();

  constructor(core: EngineCore) {
    this.#core = core;
  }

  async load(): Promise<void> {
    for (const { value } of await this.#core.journal.all('jobs')) this.#recorded.add(value.target);
  }

  /** Called after an actor's turn, in which the actor loaded the admitted plan. */
  lookAt(actor: TargetActor | undefined): void {
    // Jobs run in the first replica only.
    if (actor === undefined || isFurther(actor.target)) return;
    const { target } = actor;
    const admitted = actor.record?.value.admitted ?? null;
    const bound = this.#core.ports.boundJobs?.of(target) ?? [];
    const hasJobs =
      admitted !== null && (this.#core.library.currentPlan(admitted.plan)?.launch.jobs ?? bound).length > 0;
    if (!hasJobs && !this.#recorded.has(target)) return;
    this.#recorded.add(target);
    const entry = this.#runners.get(actor) ?? { runner: new JobRunner(this.#core, actor), seen: '' };
    this.#runners.set(actor, entry);
    const sinceMs = this.#core.machines?.of(target)?.evidence.sinceMs;
    const launched = [actor.record?.value.instance, admitted?.plan, actor.standing?.document.activation];
    const seen = JSON.stringify([launched, sinceMs, bound]);
    if (seen !== entry.seen) entry.runner.wake(admitted === null);
    entry.seen = seen;
  }

  running(actor: TargetActor | undefined): NonNullable<DeployEvidence['runningJobs']> {
    const running = actor && this.#runners.get(actor)?.runner.running;
    if (!running) return [];
    const bound = this.#core.ports.boundJobs?.of(actor.target);
    return running.map((job) => ({ job, processType: bound?.find(({ id }) => id === job)?.processType }));
  }

  /** Returns the id of the run. */
  async run(
    actor: TargetActor | undefined,
    command: Requester & { target: string; job: string },
  ): Promise<Outcome<string>> {
    const { ids, clock } = this.#core.ports;
    const request = {
      target: command.target,
      job: command.job,
      run: { run: ids.fresh('run'), ...requesterIn(command) },
    };
    this.lookAt(actor);
    const runner = actor === undefined ? undefined : this.#runners.get(actor)?.runner;
    if (runner !== undefined) return runner.ask(request);
    // A target without a runner has no jobs. `askRun` is called only to get the fitting refusal.
    const answer = askRun([], (actor?.record?.value.admitted ?? null) !== null, request, moment(clock));
    if (answer.ok) throw new TypeError('a job was found among none');
    return answer;
  }

  async views(actor: TargetActor | undefined): Promise<readonly JobView[]> {
    if (actor === undefined) return [];
    const { journal, library, ports } = this.#core;
    const stored = this.#recorded.has(actor.target) ? await journal.read('jobs', actor.target) : null;
    const [recorded, bound, nowMs] = [
      stored?.value.jobs ?? [],
      ports.boundJobs?.of(actor.target),
      ports.clock.wallMs(),
    ];
    const record = actor.record?.value;
    const [asleep, release] = record ? [sleepingArrivalOf(record), releaseUp(record)] : [];
    const plan = asleep && release && (await library.plan(release.plan));
    if (asleep && plan) {
      return jobsWhileAsleep(asleep, jobsOf(plan, bound) ?? [], nowMs).map((state) => viewOf(state, true, nowMs));
    }
    const isUp = (actor.record?.value.admitted ?? null) !== null;
    return (bound?.map((job) => stateOf(job, recorded, nowMs)) ?? recorded).map((state) => viewOf(state, isUp, nowMs));
  }

  async stop(): Promise<void> {
    await Promise.all([...this.#runners.values()].map(({ runner }) => runner.stop()));
  }
}

/** A bound job as its record will have it. The record follows the binding only while the target runs. */
function stateOf({ id, schedule }: BoundJob, recorded: readonly JobState[], nowMs: number): JobState {
  const state = recorded.find(({ job }) => job === id);
  if (state === undefined) return newJobState({ id, schedule }, nowMs);
  const isSame = state.schedule.cron === schedule.cron && state.schedule.timeZone === schedule.timeZone;
  return isSame ? state : { ...state, schedule, handledUntilMs: nowMs };
}

const iso = (wallMs: number): string => new Date(wallMs).toISOString();

function viewOf(state: JobState, isUp: boolean, nowMs: number): JobView {
  const { job, schedule, running, waiting, handledUntilMs } = state;
  const nextMs = isUp ? nextTime(schedule, running === null ? handledUntilMs : Math.max(handledUntilMs, nowMs)) : null;
  const open = running ?? waiting;
  return {
    job,
    schedule: schedule.cron,
    timeZone: schedule.timeZone,
    nextAt: nextMs === null ? null : iso(nextMs),
    current:
      open === null
        ? null
        : {
            run: open.run,
            attempt: open.attempt,
            actor: open.actor,
            state: running === null ? 'waiting' : 'running',
            since: iso(open.since.wallMs),
          },
    recent: state.recent.map(({ run, attempt, actor, startedAtMs, durationMs, outcome, detail }) => ({
      run,
      attempt,
      actor,
      startedAt: iso(startedAtMs),
      durationMs,
      outcome,
      detail,
    })),
  };
}
