import type { LaunchRequest, MintRequest, StopAnswer, WorkloadHandle, WorkloadPort } from '@idunn/authority';
import { absent, type Evidence, keyIdOf, type Outcome, ok, refusal, refused, seen, unknown } from '@idunn/kernel';
import type { Activation, ObservedRuntime } from '@idunn/readiness';
import { UNKILLABLE_MS, UNSTARTABLE } from '../world/behaviour.ts';
import { startWorker, stopWorker, workerOf } from '../world/companion.ts';
import { waitAtGate } from '../world/gate.ts';
import { Process } from '../world/process.ts';
import { live } from '../world/program.ts';
import { behaviourOf, digestOf, OUR_FLEET, sealedFor } from '../world/sources.ts';
import type { World } from '../world/world.ts';
import { type EngineInstance, silence } from './engine-instance.ts';
import { denied } from './false-replies.ts';
import { targetOf } from './lease.ts';

/** Starts, finds, observes and stops simulated programs; one launch for each activation, ever. */
export function fakeWorkload(
  world: World,
  instance: EngineInstance,
  fleetAt: (target: string) => string,
  onStart?: (process: Process, request: LaunchRequest) => void,
): WorkloadPort {
  const watched = new Set<string>();
  /** The process that a request creates, before it runs. */
  const made = (request: LaunchRequest): Process => {
    const commit = commitBehind(world, request);
    world.nextPid += 1;
    const expected = world.projections.get(request.activation.incarnation)?.expected;
    return new Process({
      activation: request.activation,
      pid: world.nextPid,
      bootId: world.bootOf(world.plans.get(commit)?.machine ?? 'local'),
      behaviour: world.mute ?? behaviourOf(world.refs.get(commit) ?? ''),
      ref: world.refs.get(commit) ?? '',
      sealed: digestOf(`executable ${commit}`),
      // A further replica has a database, but no lease.
      stateSchema: expected?.state === null ? null : (request.state?.schema ?? null),
      capabilities: expected?.capabilities ?? [],
      gated: request.start === 'gated',
      besideRows: request.state?.fence === 'tree-empty',
      parent: world.listeners,
    });
  };
  const start = (request: LaunchRequest): Outcome<WorkloadHandle> => {
    const { activation, incarnation } = request.activation;
    const known = world.processes.get(activation);
    if (known?.alive === true) return ok(known.handle);
    if (known !== undefined || world.spent.has(activation)) {
      return refused(refusal('activation-spent', `${activation} was started before.`));
    }
    const process = made(request);
    process.relaunched = [...world.processes.values()].some((one) => one.activation.incarnation === incarnation);
    process.copied = new Map(world.stateOf(request.activation.target).rows);
    if (request.state?.postgres !== undefined) process.database = world.databaseOf(targetOf(request.state));
    process.sharesFiles = request.state?.sharedWriters !== undefined;
    process.migratesItself = world.plans.get(commitBehind(world, request))?.transition?.releaseCommand !== true;
    world.processes.set(activation, process);
    onStart?.(process, request);
    if (request.start === 'gated') waitAtGate(world, process);
    else live(world, process);
    return ok(process.handle);
  };
  return {
    capabilities: { provesAllProcessesGone: true, canGate: true, survivesReboot: false },
    mint: (request) =>
      instance.effect(
        'mint',
        (): Outcome<Activation> => {
          const known = world.activations.get(request.activation);
          // Nothing is left of a removed activation, so it would be minted again.
          if (world.spent.has(request.activation))
            world.ledger.note({ kind: 'minted', activation: request.activation });
          if (known !== undefined) return ok(known);
          const key = Buffer.from(digestOf(request.activation).slice(7, 39));
          const made: Activation = {
            schema: 'idunn.activation/v1',
            activation: request.activation,
            incarnation: request.incarnation,
            target: request.expected.target,
            publicKey: key.toString('base64'),
            keyId: keyIdOf(key),
            endpoint: endpointOf(world, request),
          };
          world.activations.set(request.activation, made);
          world.fleets.set(request.activation, fleetOf(world, request));
          world.ledger.note({ kind: 'minted', activation: request.activation });
          return ok(made);
        },
        { lies: { denied } },
      ),
    start: (request) =>
      instance.effect('start', (): Outcome<WorkloadHandle> => start(request), {
        lies: { claimed: () => ok(made(request).handle), denied },
        far: true,
      }),
    startCompanion: (request) => instance.effect('start-companion', () => startWorker(world, request), { far: true }),
    stopCompanions: (activation, names) =>
      instance.effect('stop-companions', () => stopWorker(world, activation, names)),
    companions: (_target, activation, names) =>
      instance.read(() => {
        const process = world.processes.get(activation);
        const run = process === undefined ? null : workerOf(world, process);
        return seen(run !== null && names.includes(run.name) ? [run] : []);
      }),
    rehearse: async ({ release }) => {
      await world.time.sleep(world.dice.between(5, 40));
      const failed = (): Outcome<never> =>
        refused(refusal('rehearsal-failed', 'The program on the copy did not start.'));
      return instance.effect(
        'rehearse',
        (): Outcome<'passed'> => {
          const plan = [...world.plans.values()].find((one) => sealedFor(one).release === release);
          const passed = !UNSTARTABLE.includes(behaviourOf(world.refs.get(plan?.source.commit ?? '') ?? ''));
          world.ledger.note({ kind: 'rehearsed', release, passed });
          return passed ? ok('passed') : failed();
        },
        { lies: { denied: failed } },
      );
    },
    find: (target, activation) =>
      instance.read((): Evidence<WorkloadHandle> => {
        const process = world.processes.get(activation);
        if (process !== undefined && process.activation.target !== target) return unknown('it is a launch of another');
        return process?.isTreeAlive === true ? seen(process.handle) : absent;
      }),
    launched: async () =>
      seen([...world.processes.values()].flatMap(({ activation, isTreeAlive }) => (isTreeAlive ? [activation] : []))),
    running: (target) =>
      instance.read(() => {
        const living = [...world.processes.values()].filter(
          ({ id, activation, isTreeAlive }) =>
            isTreeAlive && activation.target === target && world.fleets.get(id) === fleetAt(target),
        );
        return seen(living.map(({ id, handle }) => ({ activation: id, pid: handle.identity.pid })));
      }),
    observe: async (handle) => {
      if (world.stuck.has(handle.target)) return silence();
      const process = world.processes.get(handle.activation);
      const ending = process?.ending === true;
      // Reading an exiting process gives `unknown`, and it is gone by the time that is returned.
      if (ending) await world.time.sleep(world.endingMs);
      return instance.look(
        (): Evidence<ObservedRuntime> => {
          world.looks += 1;
          if (ending) return unknown('it is just ending');
          return process?.alive === true ? seen(process.observed) : absent;
        },
        (observed) => garbled(world, observed),
      );
    },
    stop: async (handle, graceMs) => {
      const process = world.processes.get(handle.activation);
      await instance.effect('stop', () => undefined);
      if (process?.alive === true && process.behaviour === 'unkillable') {
        process.signalledAtMs ??= world.time.nowMs;
        await instance.wait(graceMs);
        if (world.time.nowMs < process.signalledAtMs + UNKILLABLE_MS)
          return { kind: 'unknown', because: 'it lives on' };
      }
      if (process?.alive === true) await world.time.sleep(Math.min(graceMs, world.dice.between(0, 10)));
      // The process exits on request. Its child does not, and is killed after the grace period.
      if (process?.child === true && instance.alive) {
        world.end(process, true);
        await world.time.sleep(graceMs);
      }
      return instance.look(
        (): StopAnswer => {
          if (process !== undefined) {
            world.end(process, true);
            world.empty(process);
          }
          return { kind: 'gone', proof: 'tree-empty', forced: graceMs === 0 };
        },
        () => (world.dice.hits(0.5) ? { kind: 'parent-gone' } : { kind: 'unknown', because: 'nobody was asked' }),
      );
    },
    retire: (_target, activation) =>
      instance.effect('retire', () => {
        const process = world.processes.get(activation);
        if (process?.isTreeAlive === true) throw new Error(`${activation} is retired while it lives`);
        if (world.spent.has(activation)) return;
        world.spent.add(activation);
        world.ledger.note({ kind: 'retired', activation });
      }),
    lastExit: () => instance.read(() => null),
    logTail: (_target, activation) => instance.read(() => [`the last line of ${activation}`]),
    watch: (handle) => {
      watched.add(handle.activation);
      const process = world.processes.get(handle.activation);
      if (process?.alive !== true) {
        const toldAfterMs = process === undefined ? 1 : world.toldOfAfterMs(process);
        world.time.after(toldAfterMs, () => world.listeners.died(handle.target, handle.activation));
      }
    },
    subscribe: (listener) => {
      world.listeners.companionEnded = (target, activation) =>
        instance.deliver(() => listener({ kind: 'companion-ended', target, activation }));
      world.listeners.died = (target, activation) =>
        instance.deliver(() => {
          if (watched.has(activation)) listener({ kind: 'died', target, activation });
        });
    },
  };
}

function endpointOf(world: World, { launch }: MintRequest): Activation['endpoint'] {
  if (launch.endpoint === null) return null;
  const { host, fromPort, toPort } = launch.endpoint;
  if (fromPort === toPort) return { host, port: fromPort };
  world.nextPort += 1;
  return { host, port: world.nextPort };
}

/** Each plan belongs to one fleet. */
const fleetOf = (world: World, { expected }: MintRequest): string =>
  world.plans.get(expected.revision)?.fleet ?? OUR_FLEET;

/** The commit that a release was built from. */
function commitBehind(world: World, { release }: LaunchRequest): string {
  const plan = [...world.plans.values()].find((one) => sealedFor(one).release === release);
  if (plan === undefined) throw new Error(`nothing was sealed as ${release}`);
  return plan.source.commit;
}

/** Reports the process as absent or unreadable, or as another program or another process. */
function garbled(world: World, observed: Evidence<ObservedRuntime>): Evidence<ObservedRuntime> {
  if (observed.kind !== 'seen') return observed;
  const { value } = observed;
  switch (world.dice.between(1, 4)) {
    case 1:
      return absent;
    case 2:
      return unknown('its entry cannot be read');
    case 3:
      return seen({ ...value, executable: digestOf('elsewhere') });
    default:
      return seen({ ...value, identity: { ...value.identity, pid: 1 } });
  }
}
