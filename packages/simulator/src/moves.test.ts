import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { EngineApi, TransactionRecord } from '@idunn/authority';
import { ARRIVAL_MS, type HomeScenario } from './home.ts';
import { moving, movingSeed } from './move-scenarios.ts';
import { migrating } from './mutants/migrations.ts';
import { run } from './run.ts';
import { ALONE, GATED, type Scenario } from './scenario.ts';
import { Simulation } from './simulation.ts';
import type { SimulatedMigration } from './world/migrations.ts';
import type { TargetShape } from './world/sources.ts';
import type { World } from './world/world.ts';

const ROWS: TargetShape = { stores: 1, routed: true };
const JOB = { cron: '* * * * * *', takesMs: 800, overlap: 'skip', timeoutMs: 5_000 } as const;
const SEVERAL: TargetShape = { stores: 2, routed: true, job: JOB };
const SHAPES = [
  ROWS,
  SEVERAL,
  GATED,
  ALONE,
  { ...ROWS, worker: 'restart-process' },
  { stores: 0, routed: true },
] as const;

const LEAVES = { atMs: 600, what: 'leaves' } as const;
const ROUND: HomeScenario['moves'] = [LEAVES, { atMs: 900, what: 'arrives' }];
const asked = { target: 'app', actor: 'ada', tenant: 'local' };

const steps = ({ ledger }: World): string =>
  ledger
    .of('move')
    .filter(({ step }) => step !== 'asked' && step !== 'adopted')
    .map(({ step, code }) => code ?? step)
    .join(' ');

/** Counts the target's running processes, and the launches that are still published. */
function remains(world: World): { readonly living: number; readonly published: number } {
  const living = [...world.processes.values()].filter(({ isTreeAlive }) => isTreeAlive).length;
  return { living, published: world.projections.size };
}

const viewOf = (simulation: Simulation) => simulation.ask((engine) => engine.target('app'));
const readOf = (simulation: Simulation) => simulation.ask((engine) => engine.moves.read('app'));

async function ran(scenario: Scenario): Promise<Simulation> {
  const simulation = new Simulation(scenario);
  assert.deepEqual((await simulation.run()).violations, [], JSON.stringify(scenario));
  return simulation;
}

/** The code with which a command ends, or its outcome. */
async function ending(simulation: Simulation, command: Parameters<EngineApi['submit']>[0]): Promise<string> {
  const taken = await simulation.ask((engine) => engine.submit(command));
  if (!taken.ok) return taken.refusal.code;
  const { outcome, refusal } = await simulation.resultOf(taken.value.transaction);
  return refusal?.code ?? outcome;
}

/** The crash points of a scenario that lie after its first deployment. */
async function pointsOf(scenario: Scenario): Promise<readonly number[]> {
  const before = await run({ ...scenario, home: { target: 'app', moves: [] }, shapes: { app: ROWS } });
  const { points } = await run(scenario);
  const from = scenario.deploys.length === 0 ? 1 : before.points - 10;
  return Array.from({ length: Math.min(points - from, 150) }, (_, index) => from + index);
}

test('every kind of service leaves, and arrives on data of another machine under the epochs of its stamp', async () => {
  for (const shape of SHAPES) {
    const simulation = await ran(moving(shape, ROUND));
    const { world } = simulation;
    assert.deepEqual([steps(world), remains(world)], ['left arrived', { living: 1, published: 1 }]);
    assert.equal(world.named('app')?.epoch, shape.stores === 0 ? undefined : 3_000_001);
    const view = await viewOf(simulation);
    assert.deepEqual([view?.desired, view?.down, view?.away, view?.incidents], ['up', undefined, undefined, []]);
  }
});

test('I6: a leave and an arrival go on from a death at every write and effect', async () => {
  for (const shape of [SEVERAL, GATED]) {
    for (const crashAt of await pointsOf(moving(shape, ROUND))) {
      const { world } = await ran({ ...moving(shape, ROUND), crashAt });
      assert.deepEqual([crashAt, remains(world)], [crashAt, { living: 1, published: 1 }]);
    }
  }
});

test('R1: after a reboot at every point of a move, the service runs only where its claim says', async () => {
  for (const at of await pointsOf(moving(ROWS, ROUND))) {
    const afterBoot = at % 2 === 0 ? 'arrives' : 'elsewhere';
    await ran({ ...moving(at % 4 < 2 ? ROWS : GATED, ROUND, { afterBoot }), disruption: { at, what: 'reboot' } });
  }
});

test('I6: a first deployment makes the first claim through a death at every write and effect', async () => {
  const { points } = await run(moving(ALONE, []));
  for (let crashAt = 1; crashAt <= points; crashAt += 1) {
    const { world } = await ran({ ...moving(ALONE, []), crashAt });
    assert.ok((world.named('app')?.epoch ?? 0) > 1_000_000, `${crashAt}`);
  }
});

test('R1: a leave, or a reboot that loses the claim, at any moment of a deployment or a restart', async () => {
  const second = { target: 'app', atMs: 500, behaviour: 'good', revision: 2 } as const;
  const codes = new Set<string>();
  for (let atMs = 495; atMs < 680; atMs += 5) {
    const faultless = moving(atMs % 2 === 0 ? ROWS : GATED, [{ atMs, what: 'leaves' }], { afterBoot: 'elsewhere' });
    const deploying = { ...faultless, deploys: [...faultless.deploys, second] };
    for (const scenario of [
      deploying,
      { ...faultless, kills: [second] },
      { ...deploying, reboots: [{ atMs: atMs - 1 }] },
    ]) {
      const { world } = await ran(scenario);
      assert.deepEqual([atMs, steps(world), remains(world).living], [atMs, 'left', 0]);
      for (const { code } of world.ledger.of('told-ended')) codes.add(code ?? '');
    }
  }
  assert.ok(
    ['service-moving', 'service-elsewhere'].every((code) => codes.has(code)),
    [...codes].join(),
  );
});

test('a target that has left stays stopped after a reboot, opens no incident, and names its home', async () => {
  const simulation = await ran({ ...moving(ROWS, [LEAVES]), reboots: [{ atMs: 2_000 }] });
  const view = await viewOf(simulation);
  assert.deepEqual([view?.down?.left, view?.away?.reason, view?.incidents], [true, 'app is on web2.', []]);
  const read = await readOf(simulation);
  assert.ok(read.kind === 'seen' && read.value.admitted !== null);
  assert.deepEqual([read.value.state, read.value.wanted, read.value.busy], ['stopped', 'running', false]);
  const commands = [
    { kind: 'up', ref: null },
    { kind: 'restart' },
    { kind: 'down' },
    { kind: 'rollback', to: null },
  ] as const;
  for (const command of commands) {
    assert.equal(await ending(simulation, { ...asked, ...command, operationId: command.kind }), 'service-elsewhere');
  }
});

test('a program that its epoch fences has left before it has exited; any other is gone by then', async () => {
  const livingAtLeave = async (shape: TargetShape) =>
    (await ran(moving(shape, [LEAVES]))).world.ledger.of('move')[0]?.living.length;
  const shapes = [ROWS, GATED, { ...ROWS, mixed: true }];
  assert.deepEqual(await Promise.all(shapes.map(livingAtLeave)), [1, 0, 0]);
});

test('a home that cannot flush arrives again under the same stamp, above its own epochs', async () => {
  for (const shape of [ROWS, GATED]) {
    const { world } = await ran(moving(shape, [{ atMs: 600, what: 'returns' }]));
    assert.deepEqual([steps(world), world.named('app')?.epoch], ['left arrived', 1_000_003]);
  }
});

test('a machine that never ran a service takes it, and restarts, deploys and rolls back as any home', async () => {
  const simulation = await ran({ ...moving(GATED, [{ atMs: 10, what: 'arrives' }]), deploys: [] });
  const commands = [
    { kind: 'restart' },
    { kind: 'up', ref: null },
    { kind: 'rollback', to: null },
    { kind: 'down' },
  ] as const;
  const endings = [];
  for (const command of commands)
    endings.push(await ending(simulation, { ...asked, ...command, operationId: command.kind }));
  assert.deepEqual(endings, ['admitted', 'admitted', 'admitted', 'done']);
  const read = await readOf(simulation);
  assert.equal(read.kind === 'seen' && read.value.wanted, 'down');
});

test('I15: a service that moved while it was down starts only on the data that came', async () => {
  const first = { ...moving(ROWS, [{ atMs: 10, what: 'arrives-down' }]), deploys: [] };
  const crashes = (await pointsOf(first)).map((crashAt) => ({ ...first, crashAt }));
  for (const scenario of [first, ...crashes, moving(ROWS, [LEAVES, { atMs: 900, what: 'arrives-down' }])]) {
    const simulation = await ran(scenario);
    const { world } = simulation;
    const up = (operationId: string) => ending(simulation, { ...asked, kind: 'up', ref: null, operationId });
    const other = { ...structuredClone(world.stateOf('app')), id: 'state-of-another' };
    const attach = world.detach('app');
    assert.equal(await up('empty'), 'state-gone');
    world.detach('app', other);
    assert.equal(await up('other'), 'state-gone');
    attach();
    assert.equal(await up('own'), 'admitted');
  }
});

test('an arrival that fails does so in time, with every process gone and nothing to bring back', async () => {
  for (const behaviour of ['exits-at-start', 'says-failed', 'never-active', 'exits-after-grant'] as const) {
    for (const shape of [SEVERAL, GATED]) {
      const simulation = await ran(moving(shape, ROUND, { behaviour }));
      const moves = simulation.world.ledger.of('move').filter(({ step }) => step === 'asked' || step === 'failed');
      const [begun, failed] = moves;
      assert.ok(
        failed?.step === 'failed' && failed.atMs - (begun?.atMs ?? 0) < ARRIVAL_MS + 300,
        JSON.stringify([behaviour, moves]),
      );
      assert.deepEqual(remains(simulation.world), { living: 0, published: 0 });
      const view = await viewOf(simulation);
      assert.deepEqual([view?.admitted, view?.transaction, view?.incidents], [null, null, []]);
    }
  }
});

test('I6: a failing arrival leaves nothing through a death at every write and effect', async () => {
  const scenario = { ...moving(ROWS, [{ atMs: 10, what: 'arrives' }], { behaviour: 'never-active' }), deploys: [] };
  for (const crashAt of (await pointsOf(scenario)).slice(0, 80)) {
    assert.deepEqual(remains((await ran({ ...scenario, crashAt })).world), { living: 0, published: 0 });
  }
});

test('an arrival ends at its deadline and for a leave, and a repeat joins it', async () => {
  const simulation = await ran(moving(ROWS, ROUND));
  const written = simulation.world.ledger.of('durable').flatMap(({ mutations }) => mutations);
  const last = written.findLast(({ key }) => key.kind === 'transaction')?.next as unknown as TransactionRecord;
  const { request } = last;
  assert.ok(request.kind === 'arrive');
  const codes = (
    ...calls: readonly ((moves: EngineApi['moves']) => Promise<{ ok: boolean; refusal?: { code: string } }>)[]
  ) =>
    simulation.ask(async ({ moves }) => {
      const answers = await Promise.all(
        calls.map((call, at) => simulation.time.sleep(at * 20).then(() => call(moves))),
      );
      return answers.map(({ refusal }) => refusal?.code ?? 'ok');
    });
  const arrive = (withinMs: number) => (moves: EngineApi['moves']) => moves.arrive('app', { ...request, withinMs });
  const leave = (moves: EngineApi['moves']) => moves.leave('app');
  const starts = (): number => simulation.world.ledger.of('started').length;
  assert.deepEqual([await codes(arrive(1_000)), starts()], [['ok'], 2]);
  assert.deepEqual(
    [await codes(leave), await codes(arrive(1_000), arrive(1_000)), starts()],
    [['ok'], ['ok', 'ok'], 3],
  );
  simulation.world.mute = 'never-warms';
  assert.deepEqual(await codes(leave, arrive(300)), ['ok', 'arrival-overdue']);
  assert.deepEqual(await codes(arrive(1_000), leave), ['move-interrupted', 'ok']);
  assert.equal(remains(simulation.world).living, 0);
});

test('I8: no freeze stops a move, and a frozen deployment gives way to it', async () => {
  const faultless = moving(ROWS, ROUND);
  const { world } = await ran({
    ...faultless,
    deploys: [...faultless.deploys, { target: 'app', atMs: 400, behaviour: 'good', revision: 2 }],
    freezes: [{ target: 'app', fromMs: 300, untilMs: 9_000, unreadable: false }],
  });
  assert.equal(world.ledger.of('told-ended')[0]?.code, 'service-moving');
  assert.ok(steps(world) === 'left arrived' && world.ledger.of('move').every(({ atMs }) => atMs < 2_000));
});

test('a command that comes during a move waits, and runs if the service is back', async () => {
  const faultless = moving(ROWS, [{ atMs: 600, what: 'returns' }]);
  const deploys = [...faultless.deploys, { target: 'app', atMs: 601, behaviour: 'good', revision: 2 } as const];
  const { violations, results } = await run({ ...faultless, deploys });
  assert.deepEqual([violations, results[1]?.outcome], [[], 'admitted']);
});

test('a release of a region is refused without one, and aborted while the bucket is away', async () => {
  const { home: _, ...alone } = moving(ROWS, []);
  const ends = async (scenario: Scenario) =>
    (await run(scenario)).results.map((one) => [one?.outcome, one?.refusal?.code]);
  assert.deepEqual(await ends(alone), [['rejected', 'region-missing']]);
  assert.deepEqual(await ends(moving(GATED, [], { bucketAway: true })), [['aborted', 'bucket-unreachable']]);
});

test('the troubles of a region are incidents of services and machines, until they are not listed', async () => {
  const simulation = await ran(moving(ROWS, []));
  const open = async (...troubles: Parameters<EngineApi['reportRegion']>[0]) => {
    simulation.engine?.reportRegion(troubles);
    await simulation.pass(5_000);
    return simulation.engine
      ?.incidents()
      .map(({ subject, code, detail }) => `${subject} ${code} ${detail.slice(0, 32)}`);
  };
  const silent = { subject: 'web3', code: 'home-unknown', detail: 'It is silent.' };
  assert.deepEqual(await open(silent), ['web3 region-trouble home-unknown: It is silent. Run ']);
  assert.deepEqual(await open(), []);
});

test('a service moves amid whatever else befalls it, and no invariant is broken', async () => {
  for (let seed = 1; seed <= 30; seed += 1)
    assert.deepEqual([seed, (await run(movingSeed(seed))).violations], [seed, []]);
});

const migratingAtHome = (how: SimulatedMigration, shape: TargetShape, more: Partial<HomeScenario> = {}): Scenario => ({
  ...migrating(how, 'good', { ...shape, region: true }),
  home: { target: 'app', moves: [], ...more },
});

const runsIn = ({ ledger }: World): number => ledger.of('migration').filter(({ step }) => step === 'began').length;

test('R10: a migration whose copy cannot be pinned does not run, and the old version returns', async () => {
  const { violations, results, world } = await run(migratingAtHome({}, GATED, { pinFails: true }));
  const last = results.at(-1);
  assert.deepEqual([violations, last?.outcome, runsIn(world), remains(world).living], [[], 'rolled-back', 0, 1]);
});

test('R10: after a reboot at every point of a migration and its undo, the claim decides what goes on', async () => {
  for (const [how, shape] of [
    [{}, GATED],
    [{ fails: 'run' }, ROWS],
  ] as const) {
    const faultless = migratingAtHome(how, shape);
    const [before, whole] = [await run({ ...faultless, deploys: faultless.deploys.slice(0, 1) }), await run(faultless)];
    assert.deepEqual([whole.violations, runsIn(whole.world)], [[], 1]);
    for (let at = before.points + 1; at <= whole.points; at += 1) {
      const afterBoot = (['here', 'arrives', 'elsewhere'] as const)[at % 3] ?? 'here';
      const simulation = await ran({
        ...migratingAtHome(how, shape, { afterBoot }),
        disruption: { at, what: 'reboot' },
      });
      const [read, { world }] = [await readOf(simulation), simulation];
      const found = [read.kind === 'seen' && read.value.isMigrating, runsIn(world) <= 1, remains(world).living];
      assert.deepEqual(found, [undefined, true, afterBoot === 'elsewhere' ? 0 : 1], `${afterBoot} at ${at}`);
    }
  }
});
