import assert from 'node:assert/strict';
import type { TestContext } from 'node:test';
import { setImmediate } from 'node:timers/promises';
import type { CompanionPort, MintRequest, WorkloadHandle } from '@idunn/authority';
import {
  channelPortContract,
  companionPortContract,
  freezePortContract,
  type JoinHarness,
  jobPortContract,
  minted,
  must,
  mustSee,
  observerPortContract,
  releasePortContract,
  removalPortContract,
  restorePortContract,
  routePortContract,
  sharePortContract,
  workloadPortContract,
} from '@idunn/authority/testing';
import { contractsThrough } from '@idunn/machine/testing';
import { deriveExpected, incarnationKey } from '@idunn/readiness';
import { dice } from '../seed.ts';
import { VirtualTime } from '../virtual-time.ts';
import { Clients } from '../world/clients.ts';
import { OUR_FLEET, planFor, refOf, sealedFor } from '../world/sources.ts';
import { World } from '../world/world.ts';
import { fakeChannel } from './channel.ts';
import { EngineInstance } from './engine-instance.ts';
import { fakeFreeze } from './freeze.ts';
import { fakeJobs } from './jobs.ts';
import { fakeLease } from './lease.ts';
import { fakeObserver } from './observer.ts';
import { fakeRelease } from './release.ts';
import { fakeRemoval } from './removal.ts';
import { BACKUPS, fakeRestore } from './restore.ts';
import { fakeRoute } from './route.ts';
import { fakeWorkload } from './workload.ts';

const NAME = 'the simulator’s fake';
const CARRIED = contractsThrough('memory');

/** A suite runs over the fake itself, and again through hub and agent. */
const twice =
  <Make>(direct: (name: string, make: Make) => void, carried: typeof direct) =>
  (make: Make): void => {
    for (const suite of [direct, carried]) suite(NAME, make);
  };

/** A world without faults, in which virtual time passes until the test ends. */
function simulated(t: TestContext, stores: number) {
  const time = new VirtualTime();
  const world = new World(time, dice(1));
  const instance = new EngineInstance(world, { injection: () => 'go', garbles: () => false }, () => {});
  const over = new AbortController();
  t.after(() => over.abort());
  void (async () => {
    while (!over.signal.aborted) await setImmediate(await time.run(() => false, time.nowMs + 10));
  })();
  const until = async (holds: () => boolean): Promise<void> => {
    while (!holds()) await time.sleep(1);
  };
  const planOf = (target: string, ref = refOf('good', 0)) => planFor(target, ref, { stores, routed: true }, 'v1');
  const processOf = ({ activation }: { readonly activation: string }) =>
    world.processes.get(activation) ?? assert.fail(`${activation} was not started`);
  const daemon = () => fakeWorkload(world, instance, () => OUR_FLEET);
  const begun = (handle: WorkloadHandle) =>
    until(() => processOf(handle).state === (stores > 0 ? 'warming' : 'active'));

  function request(): MintRequest {
    const ref = refOf('good', world.plans.size);
    const plan = planOf('game', ref);
    world.plans.set(plan.source.commit, plan);
    world.refs.set(plan.source.commit, ref);
    const sealed = sealedFor(plan);
    const expected = must(deriveExpected({ plan, planDigest: sealed.plan, sealed }));
    const names = { requestId: ref, activation: `act-${world.plans.size}`, incarnation: incarnationKey(expected) };
    const { launch, state, health } = plan;
    return { launch, state, health, ...names, expected, start: 'embedded', takenPorts: [] };
  }

  async function start(): Promise<WorkloadHandle> {
    const workload = daemon();
    const handle = must(await workload.start(await minted(workload, request())));
    await begun(handle);
    return handle;
  }
  return { world, instance, until, planOf, processOf, daemon, begun, request, start };
}

twice(
  workloadPortContract<WorkloadHandle>,
  CARRIED.workloadPortContract,
)((t) => {
  const { world, processOf, ...harness } = simulated(t, 0);
  return {
    ...harness,
    lives: (handle) => processOf(handle).alive,
    crash: (handle) => world.end(processOf(handle), false),
  };
});

twice(
  channelPortContract,
  CARRIED.channelPortContract,
)(async (t) => {
  const { world, instance, planOf, daemon, start } = simulated(t, 1);
  const lease = fakeLease(world, instance);
  const state = planOf('game').state ?? assert.fail();
  must(await lease.prepare(state));
  return { channel: fakeChannel(world, instance), lease, state, workload: daemon(), handle: await start() };
});

twice(
  routePortContract,
  CARRIED.routePortContract,
)(async (t) => {
  const { world, instance, until, planOf, processOf, start } = simulated(t, 0);
  const member = async () => {
    const { incarnation, activation, endpoint } = processOf(await start()).activation;
    return { incarnation, activation, backend: endpoint ?? assert.fail() };
  };
  const members = [await member(), await member()] as const;
  const clients = new Map<string, Clients>();
  return {
    route: fakeRoute(world, instance, clients),
    contracts: [planOf('game').route ?? assert.fail(), planOf('other').route ?? assert.fail()],
    members,
    async sendHeld() {
      const client = new Clients(world, 'game');
      clients.set('game', client);
      client.begin();
      client.stop();
      const answer = async (): Promise<string> => {
        const busy = () => members.find((one) => processOf(one).open > 0);
        await until(() => busy() !== undefined);
        const { activation } = busy() ?? assert.fail();
        await until(() => busy() === undefined);
        return activation;
      };
      return { answer: answer() };
    },
    async sendEndless() {
      processOf(members[0]).open += 1;
    },
  };
});

twice(
  sharePortContract,
  CARRIED.sharePortContract,
)(async (t) => {
  const { world, instance, until, planOf, processOf, start } = simulated(t, 0);
  const member = async () => {
    const { incarnation, activation, endpoint } = processOf(await start()).activation;
    return { incarnation, activation, backend: endpoint ?? assert.fail() };
  };
  const members = [await member(), await member()] as const;
  const { traffic } = world;
  const contract = planOf('game').route ?? assert.fail();
  traffic.everyMs = null;
  return {
    route: fakeRoute(world, instance, new Map()),
    contracts: [contract, contract],
    members,
    async send(client) {
      const server = traffic.send('game', client) ?? assert.fail();
      const request = traffic.requests.at(-1);
      await until(() => request?.end !== null);
      return server;
    },
    async sendEndless(client) {
      traffic.answering.set(processOf(members[1]).ref, { hangRate: 1 });
      traffic.send('game', client);
      traffic.answering.clear();
    },
    async until(holds) {
      while (!(await holds())) await world.time.sleep(1);
    },
  };
});

freezePortContract(NAME, async (t) => {
  const { world, instance } = simulated(t, 0);
  return {
    freeze: fakeFreeze(world, instance),
    async set(kind, target, to) {
      const stops = kind === 'freeze' ? world.frozen : world.held;
      if (to === 'clear') stops.delete(target);
      else stops.set(target, to);
    },
  };
});

twice(
  releasePortContract,
  CARRIED.releasePortContract,
)(async (t) => {
  const { world, instance } = simulated(t, 0);
  const sources = { shapeOf: () => ({ stores: 0, routed: true }), schemaOf: () => 'v1', headOf: () => assert.fail() };
  let commits = 0;
  return {
    release: fakeRelease(world, instance, sources),
    target: 'game',
    commit: async (build) => refOf(build === 'fails' ? 'build-fails' : 'good', ++commits),
  };
});

observerPortContract(NAME, async (t) => {
  const { world, instance, request, daemon, begun, processOf } = simulated(t, 0);
  const [workload, asked] = [daemon(), request()];
  const handle = must(await workload.start(await minted(workload, asked)));
  await begun(handle);
  return {
    observer: fakeObserver(world, instance),
    expected: asked.expected,
    activation: processOf(handle).activation,
    observed: mustSee(await workload.observe(handle, asked.expected.release)),
    // A simulated program has spoken since it began.
    speak: async () => undefined,
    async cut() {
      world.observerUp = false;
      world.listeners.link('down');
    },
  };
});

async function joinable(t: TestContext): Promise<JoinHarness> {
  const { world, instance, planOf, processOf, daemon, start } = simulated(t, 1);
  const plan = planOf('game');
  const state = plan.state ?? assert.fail();
  const lease = fakeLease(world, instance);
  must(await lease.prepare(state));
  const handle = await start();
  const to = { epoch: 1, activation: handle.activation, release: null, stateSchema: 'v1' };
  await lease.swap(state, { from: { epoch: 0, activation: null }, to, deadlineMs: 1_000 });
  const main = processOf(handle);
  const job = { cron: '* * * * *', overlap: 'skip', timeoutMs: 1_000, takesMs: Number.MAX_SAFE_INTEGER } as const;
  const shapes = { game: { stores: 1, routed: true, job } };
  const program = { release: sealedFor(plan).release, launch: plan.launch, sealed: { executable: null, entry: null } };
  return {
    handle,
    request: { target: 'game', activation: main.activation, state, name: 'worker', run: 1, ...program },
    daemon: () => ({
      workload: daemon() as ReturnType<typeof daemon> & CompanionPort,
      ...fakeJobs(world, instance, shapes, lease),
    }),
    async kill(name) {
      if (name !== 'worker') return main.job?.finish({ exit: { code: null, signal: 'SIGKILL' }, isCutOff: false });
      world.empty(main);
      world.listeners.companionEnded('game', main.id);
    },
  };
}

twice(companionPortContract, CARRIED.companionPortContract)(joinable);
twice(jobPortContract, CARRIED.jobPortContract)(joinable);

restorePortContract(NAME, async (t) => {
  const { world, instance, planOf } = simulated(t, 2);
  const [plan, lease] = [planOf('game'), fakeLease(world, instance)];
  must(await lease.prepare(plan.state ?? assert.fail()));
  return { daemon: () => fakeRestore(world, instance), lease, plan, files: BACKUPS };
});

twice(
  removalPortContract,
  CARRIED.removalPortContract,
)(async (t) => {
  const { world, instance, planOf, daemon, request } = simulated(t, 1);
  const { activation } = must(await daemon().mint(request()));
  const ports = { removal: fakeRemoval(world, instance), lease: fakeLease(world, instance) };
  return { ...ports, plan: planOf('game'), hasFiles: () => !world.spent.has(activation) };
});
