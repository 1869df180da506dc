import assert from 'node:assert/strict';
import { test } from 'node:test';
import { setImmediate as turn } from 'node:timers/promises';
import type { Sleep } from '@idunn/drivers';
import { digestJson } from '@idunn/kernel';
import type { SleepRelations } from './decide.ts';
import { Sleeper } from './sleeper.ts';

const STEP_MS = 100;
const TARGETS = ['app', 'db'] as const;

/** An app with its database, a router and an engine. Daemons die around writes, and between them. */
function worldOf(seed: number, crashChance: number, isPreview = false) {
  let state = seed * 2_654_435_761;
  const hits = (chance: number): boolean => (state = (state * 48_271 + 1) % 2_147_483_647) / 2_147_483_647 < chance;
  const shared = { sleepAfterMs: isPreview ? 900_000 : 1_000, isPreview };
  const relations = new Map<string, SleepRelations>([
    ['app', { providers: ['db'], family: TARGETS, ...shared }],
    ['db', { providers: [], family: [], ...shared }],
  ]);
  const stored = new Map<string, Sleep>();
  const program = () => ({ run: 0, isAlive: true, open: 0, held: 0, sent: 0 });
  const programs = { app: program(), db: program() };
  const activationOf = (target: 'app' | 'db'): string => `${target}-${programs[target].run}`;
  const phaseOf = (target: 'app' | 'db') =>
    stored.get(target)?.activations.includes(activationOf(target)) ? stored.get(target)?.phase : undefined;
  const world = { nowMs: 0, crashes: 0, availableBytes: 2 ** 32, phases: new Set<string>() };
  let timers = new Set<{ readonly atMs: number; readonly fire: () => void }>();

  function begin(): Sleeper {
    const own: typeof timers = new Set();
    timers = own;
    /** A dead daemon never goes on. */
    const alive = async (chance: number): Promise<void> => {
      if (own === timers && hits(chance)) crash();
      if (own !== timers) await new Promise(() => {});
    };
    const made = new Sleeper({
      clock: { monotonicMs: () => world.nowMs, wallMs: () => world.nowMs },
      timers: {
        after(delayMs, fire) {
          const timer = { atMs: world.nowMs + delayMs, fire };
          own.add(timer);
          return () => void own.delete(timer);
        },
      },
      isUsed: () => true,
      relations: async () => relations,
      serving: () =>
        TARGETS.map((target) => {
          const { isAlive } = programs[target];
          const replica = { replica: 1, activation: activationOf(target), isWell: isAlive || null, ends: [] };
          return { target, plan: digestJson(target), replicas: [isAlive ? replica : { ...replica, gone: 'gone' }] };
        }),
      isBusy: async () => false,
      isJobDue: async () => false,
      traffic: async () =>
        TARGETS.map((target) => {
          const { open, held: heldNow, sent } = programs[target];
          return {
            target,
            heldNow,
            sent,
            members: [{ incarnation: '', open }],
            ...(phaseOf(target) && { sleeps: true }),
          };
        }),
      memory: async () => ({ totalBytes: 2 ** 32, availableBytes: world.availableBytes }),
      stored: () => stored,
      async store(target, sleep) {
        await alive(crashChance);
        // A request may slip in between the daemon's reading and its write.
        if (hits(crashChance)) request();
        if (sleep === undefined) stored.delete(target);
        else stored.set(target, sleep);
        world.phases.add(`${target} ${sleep?.phase}`);
        await alive(crashChance);
      },
      closeState: async () => {},
      onFault: (fault) => assert.fail(String(fault)),
    });
    queueMicrotask(() => made.start());
    return made;
  }
  let sleeper = begin();
  function crash(): void {
    world.crashes++;
    sleeper = begin();
  }

  function request(): void {
    programs.app.held++;
    dispatch();
    if (programs.app.held === 1) sleeper.look();
  }
  function dispatch(): void {
    const { app, db } = programs;
    if (phaseOf('app') !== undefined || app.held === 0) return;
    assert.ok(app.isAlive && db.isAlive, `seed ${seed}: a request met a stopped program`);
    [app.open, app.sent, app.held] = [app.open + app.held, app.sent + app.held, 0];
  }
  function engine(target: 'app' | 'db'): void {
    const [one, phase] = [programs[target], phaseOf(target)];
    if (phase === undefined || phase === 'drowsy' || hits(0.5)) return;
    assert.equal(one.open, 0, `seed ${seed}: ${target} was stopped with a request open`);
    if (target === 'db') assert.ok(!programs.app.isAlive, `seed ${seed}: the database stopped under its app`);
    if (one.isAlive) one.isAlive = false;
    else if (phase !== 'asleep') Object.assign(one, { run: one.run + 1, isAlive: true });
  }
  async function pass(ms: number, requestChance = 0): Promise<void> {
    for (const untilMs = world.nowMs + ms; world.nowMs < untilMs; await turn()) {
      world.nowMs += STEP_MS;
      if (hits(0.3)) programs.app.open = 0;
      if (hits(requestChance)) request();
      if (hits(requestChance * crashChance)) crash();
      for (const target of TARGETS) engine(target);
      dispatch();
      for (const timer of timers) if (timer.atMs <= world.nowMs && timers.delete(timer)) timer.fire();
    }
  }
  return { world, programs, pass, pin: (target: string) => sleeper.pin([target]) };
}

test('no request meets a stopped program or is left waiting, wherever the daemon dies', async () => {
  const [phases, sums] = [new Set<string>(), { crashes: 0, sent: 0 }];
  for (let seed = 1; seed <= 100; seed++) {
    const { world, programs, pass } = worldOf(seed, 0.1);
    await pass(30_000, 0.04);
    await pass(40_000);
    assert.deepEqual([seed, programs.app.held, programs.app.isAlive, programs.db.isAlive], [seed, 0, false, false]);
    for (const phase of world.phases) phases.add(phase);
    sums.crashes += world.crashes;
    sums.sent += programs.app.sent;
  }
  assert.ok(phases.size === 8 && sums.crashes > 500 && sums.sent > 1_000, JSON.stringify(sums));
});

test('a pin wakes the app with its part, and keeps them awake until it is disposed', async () => {
  const { programs, pass, pin } = worldOf(1, 0);
  await pass(5_000);
  assert.ok(!programs.app.isAlive && !programs.db.isAlive);
  const pinning = pin('app').then((held) => ({ held, wasAlive: programs.app.isAlive && programs.db.isAlive }));
  await pass(20_000);
  const { held, wasAlive } = await pinning;
  assert.deepEqual([held.woken.ok, wasAlive, programs.app.isAlive, programs.app.run], [true, true, true, 1]);
  held[Symbol.dispose]();
  await pass(5_000);
  assert.ok(!programs.app.isAlive && !programs.db.isAlive);
});

test('a preview and its part sleep early when memory gets short', async () => {
  const { world, programs, pass } = worldOf(1, 0, true);
  await pass(30_000);
  assert.ok(programs.app.isAlive && programs.db.isAlive);
  world.availableBytes = 2 ** 27;
  await pass(10_000);
  assert.ok(!programs.app.isAlive && !programs.db.isAlive);
});
