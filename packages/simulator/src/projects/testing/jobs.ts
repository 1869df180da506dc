import type { EnginePorts, JobEnd, JobRequest } from '@idunn/authority';
import type { BoundJob } from '@idunn/config';
import { type Outcome, ok, refusal, refused } from '@idunn/kernel';
import type { EngineInstance } from '../../ports/engine-instance.ts';
import type { World } from '../../world/world.ts';

export interface BoundRun {
  readonly activation: string;
  readonly attempt: string;
  readonly bootId: string;
  readonly ended: Promise<JobEnd>;
  /** `by` is the call that ended it, or `itself`. */
  end: (JobEnd & { readonly by: string }) | null;
  finish: (by: string, end: JobEnd) => void;
}

const UNSEEN: JobEnd = { exit: null, isCutOff: false };
/** A job may take the signal as a graceful stop, so its exit code does not show the interruption. */
const CUT_OFF: JobEnd = { exit: { code: 0, signal: null }, isCutOff: true };

/**
 * The job of a project's binding. It runs in the database's container, so it lasts as long as that container
 * unless a call ends it. Unlike the real driver, this one does not end an earlier run before it starts the next.
 */
export class SimulatedJobs {
  readonly runs: BoundRun[] = [];
  takesMs = 1_000;
  readonly #world: World;
  readonly #violations: string[];
  #bound: readonly BoundJob[] | null = [];
  #changed: () => void = () => {};

  constructor(world: World, violations: string[]) {
    this.#world = world;
    this.#violations = violations;
  }

  /** Writes the job into the binding, or removes it. `unreadable` gives the binding a fault. */
  bind(job: Pick<BoundJob, 'schedule' | 'timeoutMs'> | 'none' | 'unreadable'): void {
    const fixed = { id: 'sweep', processType: 'database', args: [], overlap: 'skip' } as const;
    this.#bound = job === 'unreadable' ? null : job === 'none' ? [] : [{ ...fixed, ...job }];
    this.#changed();
  }

  expectNone(when: string): void {
    if (this.#living().length > 0) this.#violations.push(`I1: a job still ran when ${when}`);
  }

  containerStopped(): void {
    for (const run of this.#living()) run.finish('container', CUT_OFF);
  }

  /** Adds the job's ports, and the fences of the real driver, to those of a project. */
  around(instance: EngineInstance, given: EnginePorts): EnginePorts {
    const { workload, lease } = given;
    /** The activations that are being fenced. No job starts in them meanwhile. */
    const fenced: (string | null)[] = [];
    const fencing = <T>(activation: string | null, act: () => Promise<T>): Promise<T> => {
      fenced.push(activation);
      return act().finally(() => fenced.splice(fenced.indexOf(activation), 1));
    };
    const find = ({ activation, attempt }: { activation: string; attempt?: string }): BoundRun | undefined =>
      this.#ofThisBoot().findLast((run) => run.activation === activation && (attempt ?? run.attempt) === run.attempt);
    return {
      ...given,
      boundJobs: { of: () => this.#bound, subscribe: (listener) => (this.#changed = () => instance.deliver(listener)) },
      jobs: {
        start: (request) => instance.effect('start-job', () => this.#start(request, fenced)),
        runs: (process) => instance.read(() => find(process)?.end === null),
        async ended(process) {
          const end = await (await instance.read(() => find(process)))?.ended;
          return instance.read(() => end ?? UNSEEN);
        },
        stop: (process) =>
          instance.effect('stop-job', () => find(process)?.finish('stop-job', { ...CUT_OFF, isCutOff: false })),
      },
      lease: {
        ...lease,
        swap: (state, request) => fencing(request.from.activation, () => lease.swap(state, request)),
      },
      workload: {
        ...workload,
        stopCompanions: (_activation, names) =>
          instance.effect('stop-companions', () => {
            for (const run of names.includes('sweep') ? this.#living() : []) run.finish('stop-companions', CUT_OFF);
            return ok('stopped');
          }),
        stop: (handle, ...rest) => fencing(handle.activation, () => workload.stop(handle, ...rest)),
      },
    };
  }

  #start(request: JobRequest, fenced: readonly (string | null)[]): Outcome<'started'> {
    const [world, { target, state, bound }, { activation }] = [this.#world, request, request.activation];
    if (bound === undefined || state === null) throw new TypeError('a project has a state, and only bound jobs');
    if (this.runs.some(({ attempt }) => attempt === bound.attempt)) return ok('started');
    const hasLease = world.namedIn(target, state.lease)?.activation === activation;
    if (world.processes.get(activation)?.alive !== true || !hasLease || fenced.includes(activation)) {
      return refused(refusal('join-closed', `${activation} takes no job.`));
    }
    if (this.#living().length > 0) this.#violations.push('two runs of a job overlapped');

    const { promise: ended, resolve } = Promise.withResolvers<JobEnd>();
    const run: BoundRun = {
      activation,
      attempt: bound.attempt,
      bootId: world.bootOf('local'),
      ended,
      end: null,
      finish(by, end) {
        if (run.end !== null || run.bootId !== world.bootOf('local')) return;
        run.end = { ...end, by };
        resolve(end);
      },
    };
    this.runs.push(run);
    world.time.after(this.takesMs, () => run.finish('itself', { ...CUT_OFF, isCutOff: false }));
    return ok('started');
  }

  #ofThisBoot(): readonly BoundRun[] {
    return this.runs.filter(({ bootId }) => bootId === this.#world.bootOf('local'));
  }

  #living(): readonly BoundRun[] {
    return this.#ofThisBoot().filter(({ end }) => end === null);
  }
}
