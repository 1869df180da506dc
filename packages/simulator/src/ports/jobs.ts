import type { JobEnd, JobPort, JobRequest, LeasePort } from '@idunn/authority';
import { type Outcome, ok, refusal, refused } from '@idunn/kernel';
import type { Scenario } from '../scenario.ts';
import type { SimulatedRun } from '../world/process.ts';
import type { World } from '../world/world.ts';
import type { EngineInstance } from './engine-instance.ts';

const UNSEEN: JobEnd = { exit: null, isCutOff: false };

/** Jobs that join simulated programs, and a lease that stops them before its row moves, as the real driver's does. */
export function fakeJobs(
  world: World,
  instance: EngineInstance,
  shapes: Scenario['shapes'],
  lease: LeasePort,
): { readonly jobs: JobPort; readonly lease: LeasePort } {
  /** The job runs that this engine started. Only the engine that started a process learns its exit status. */
  const startedHere = new Map<string, SimulatedRun>();
  const runsByAttempt = new Map<string, SimulatedRun | undefined>();
  /** The activations whose lease is being moved away. No job may join them meanwhile. */
  const fenced = new Set<string | null>();

  function start({ target, activation: { activation }, state, job }: JobRequest): Outcome<'started'> {
    const process = world.processes.get(activation);
    const hasLease = state === null || world.namedIn(target, state.lease)?.activation === activation;
    if (process?.alive !== true || !hasLease || fenced.has(activation)) {
      return refused(refusal('join-closed', `${activation} takes no process.`));
    }
    if (process.job !== null) return ok('started');

    const { takesMs = 0, exits = [] } = shapes[target]?.job ?? {};
    const code = exits[world.jobRuns.filter((earlier) => earlier.target === target).length] ?? 0;
    const { promise: ended, resolve } = Promise.withResolvers<JobEnd>();
    const run: SimulatedRun = {
      job,
      target,
      activation,
      startedMs: world.time.nowMs,
      ledgerAt: world.ledger.entries.length,
      ended,
      end: null,
      finish(end) {
        if (run.end !== null) return;
        run.end = { ...end, atMs: world.time.nowMs };
        process.job = null;
        resolve(end);
      },
    };
    process.job = run;
    startedHere.set(activation, run);
    world.jobRuns.push(run);
    world.time.after(takesMs, () => run.finish({ exit: { code, signal: null }, isCutOff: false }));
    return ok('started');
  }

  const jobs: JobPort = {
    start: (request) => instance.effect('start-job', () => start(request)),
    runs: ({ activation, job }) => instance.read(() => world.processes.get(activation)?.job?.job === job),
    async ended({ activation, attempt }) {
      const ownRun = runsByAttempt.get(attempt ?? '') ?? startedHere.get(activation);
      if (attempt !== undefined) runsByAttempt.set(attempt, ownRun);
      const currentRun = world.processes.get(activation)?.job;
      const end = await (ownRun ?? (await instance.read(() => currentRun)))?.ended;
      if (startedHere.get(activation) === ownRun) startedHere.delete(activation);
      return instance.read(() =>
        end === undefined ? UNSEEN : { ...end, ...(ownRun === undefined && { exit: null }) },
      );
    },
    stop: ({ activation }) =>
      instance.effect('stop-job', () => {
        world.processes.get(activation)?.job?.finish({ exit: { code: null, signal: 'SIGTERM' }, isCutOff: false });
      }),
  };

  const swap: LeasePort['swap'] = (state, request) => {
    const holder = request.from.activation;
    if (instance.alive) world.processes.get(holder ?? '')?.cutJob();
    fenced.add(holder);
    return lease.swap(state, request).finally(() => fenced.delete(holder));
  };
  const hasJobs = Object.values(shapes).some(({ job }) => job !== undefined);
  return { jobs, lease: hasJobs ? { ...lease, swap } : lease };
}
