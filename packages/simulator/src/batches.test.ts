import assert from 'node:assert/strict';
import { test } from 'node:test';
import { type BatchDecision, type BatchOrder, type BatchRecord, decideBatch, type EngineApi } from '@idunn/authority';
import type { Outcome } from '@idunn/kernel';
import { NO_FAULTS, type Scenario } from './scenario.ts';
import { type Broken, type Report, Simulation } from './simulation.ts';
import { pointsTried } from './sweep.ts';
import { STRIDE } from './testing/stride.ts';

const SHAPE = { stores: 0, routed: false };
const AFTER: Readonly<Record<string, readonly string[]>> = { db: [], api: ['db'], mail: [], blog: [] };
const BY = { actor: 'ada', tenant: 'local' };
const [DUE_MS, LATENESS_MS] = [2_000, 3_000];

interface Script {
  readonly targets?: readonly string[];
  readonly failing?: string;
  readonly isScheduled?: boolean;
  readonly cancelAtMs?: number;
  /** No engine gets an answer from its store between these times. */
  readonly awayMs?: readonly [number, number];
  readonly world?: Partial<Scenario>;
}

async function run(script: Script, more: Partial<Scenario> = {}, broken: Broken = {}) {
  const { targets = ['db', 'api'], failing, isScheduled, cancelAtMs, awayMs } = script;
  const shapes = Object.fromEntries(targets.map((target) => [target, SHAPE]));
  const ports: Broken['ports'] = (given) => {
    const list: typeof given.store.list = async (...asked) => {
      if (awayMs !== undefined && time.nowMs >= awayMs[0]) await time.sleep(Math.max(0, awayMs[1] - time.nowMs));
      return given.store.list(...asked);
    };
    return { ...given, store: { ...given.store, list } };
  };
  const simulation = new Simulation(
    { ...NO_FAULTS, seed: 1, shapes, deploys: [], ...script.world, ...more },
    { ports, ...broken },
  );
  const { time } = simulation;
  const schedule = { dueMs: time.clock.wallMs() + DUE_MS, timeZone: 'UTC', latenessMs: LATENESS_MS };
  const order: BatchOrder = {
    title: 'up profile:all',
    parallel: 2,
    reused: [],
    ...(isScheduled && { schedule }),
    entries: targets.map((target) => ({
      target,
      after: AFTER[target] ?? [],
      neededBy: [],
      request: { kind: 'up', ref: target === failing ? 'build-fails/2' : 'good/2' },
    })),
  };
  let id = '';
  /** Asks again until it is answered, as the command does. */
  const insist = (ask: (engine: EngineApi) => Promise<Outcome<BatchRecord>>) => (): void => {
    const again = time.after(100, insist(ask));
    const answered = (answer: Outcome<BatchRecord> | null): void => {
      if (answer?.ok === true) id = answer.value.id;
      if (answer?.ok === true || answer?.refusal.code === 'nothing-to-cancel') again();
    };
    if (simulation.engine !== null) void ask(simulation.engine).then(answered, () => undefined);
  };
  time.after(
    300,
    insist((engine) => engine.batches.submit({ ...BY, operationId: 'all', request: null }, order)),
  );
  if (cancelAtMs !== undefined)
    time.after(
      cancelAtMs,
      insist((engine) => engine.batches.cancel(id, BY)),
    );
  if (awayMs !== undefined) time.after(awayMs[0], () => simulation.crash('for long'));
  const report = await simulation.run();
  const batch = (await simulation.ask((engine) => engine.batches.read(id)))?.batch;
  const incidents = simulation.engine?.incidents().filter(({ code }) => code === 'schedule-missed') ?? [];
  const outcomes = batch?.entries.map(
    ({ target, end }) => `${end?.outcome}${incidents.some(({ subject }) => subject === target) ? '!' : ''}`,
  );
  return { ...report, outcomes: outcomes?.join(' '), faults: faultsOf(report) };
}

const faultsOf = ({ violations }: Report): readonly string[] => violations.map(({ of, detail }) => `${of}: ${detail}`);

const ALL = Object.keys(AFTER);
const scheduled = (world: Partial<Scenario> = {}, more: Script = {}): Script => ({ isScheduled: true, world, ...more });
const frozen = (fromMs: number, untilMs: number) => ({
  freezes: [{ target: 'db', fromMs, untilMs, unreadable: false }],
});
const byHand = (atMs: number, target = 'db') => ({
  deploys: [{ target, atMs, behaviour: 'good', revision: 3 } as const],
});

const SCRIPTS = {
  'four targets': [{ targets: ALL }, 'admitted admitted admitted admitted'],
  'a provider fails': [{ targets: ['db', 'api', 'mail'], failing: 'db' }, 'aborted skipped admitted'],
  'a cancel under a freeze': [{ cancelAtMs: 900, world: frozen(0, 2_000) }, 'cancelled cancelled'],
  'a deployment while its turn has not come': [
    { targets: ['db', 'api', 'mail'], world: { ...frozen(0, 2_000), ...byHand(900, 'api') } },
    'admitted skipped admitted',
  ],
  'a deployment before it': [{ world: byHand(100, 'api') }, 'admitted admitted'],
  'a schedule': [scheduled(), 'admitted admitted'],
  'a schedule that is cancelled': [scheduled({}, { cancelAtMs: 900 }), 'cancelled cancelled'],
  'a reboot before the time': [scheduled({ reboots: [{ atMs: 1_500 }] }), 'admitted admitted'],
  'a clock set back before the time': [scheduled({ wallSteps: [{ atMs: 1_000, byMs: -5_000 }] }), 'admitted admitted'],
  'a clock set past the limit': [scheduled({ wallSteps: [{ atMs: 1_000, byMs: 60_000 }] }), 'expired! expired!'],
  'a short freeze': [scheduled(frozen(0, 3_000)), 'admitted admitted'],
  'a long freeze': [scheduled(frozen(0, 8_000)), 'cancelled! expired!'],
  'no daemon at the time': [scheduled({}, { awayMs: [1_000, 3_000] }), 'admitted admitted'],
  'no daemon until too late': [scheduled({}, { awayMs: [1_000, 8_000] }), 'expired! expired!'],
  'a freeze that ends while no daemon runs': [
    scheduled(frozen(0, 6_000), { awayMs: [3_000, 8_000] }),
    'cancelled! expired!',
  ],
  'a deployment meanwhile': [scheduled(byHand(900)), 'skipped! skipped!'],
  'a deployment that runs at the time': [scheduled(byHand(DUE_MS - 5)), 'skipped! skipped!'],
} as const satisfies Record<string, readonly [Script, string]>;

for (const [name, [script, outcomes]] of Object.entries(SCRIPTS)) {
  test(`a batch: ${name}`, async () => {
    const report = await run(script);
    assert.deepEqual([report.outcomes, report.faults], [outcomes, []]);
  });
}

for (const name of ['a provider fails', 'a cancel under a freeze', 'a schedule', 'a long freeze'] as const) {
  test(`I6, I12: a crash at any point changes nothing of: ${name}`, async () => {
    const [script, outcomes] = SCRIPTS[name];
    const { points } = await run(script);
    assert.ok(points > 20);
    for (const crashAt of pointsTried(1, points, STRIDE)) {
      const report = await run(script, { crashAt });
      assert.deepEqual([crashAt, report.outcomes, report.faults], [crashAt, outcomes, []]);
    }
  });
}

test('a batch keeps its promises under crashes, lost answers and an uncertain store', async () => {
  for (let seed = 1; seed <= Number(process.env['IDUNN_BATCH_SEEDS'] ?? 20); seed += 1) {
    const script = seed % 2 === 0 ? { targets: ALL } : { targets: ALL, cancelAtMs: 300 + (seed % 40) * 10 };
    const { faults } = await run(script, { seed, crashChance: 0.01, lostChance: 0.02, uncertainChance: 0.1 });
    assert.deepEqual([seed, faults], [seed, []]);
  }
});

test('batches are limited, a target has one schedule, and an operation id means one request', async () => {
  const simulation = new Simulation({ ...NO_FAULTS, seed: 1, shapes: {}, deploys: [] });
  simulation.begin();
  const submit = async (operationId: string, target: string, isScheduled: boolean): Promise<string> => {
    const schedule = { dueMs: simulation.time.clock.wallMs() + 3_600_000, timeZone: 'UTC', latenessMs: 1 };
    const entries = [{ target, after: [], neededBy: [], request: { kind: 'up', ref: null } } as const];
    const order = { title: 'up', parallel: 1, reused: [], entries, ...(isScheduled && { schedule }) };
    const taken = await simulation.ask(({ batches }) => batches.submit({ ...BY, operationId, request: target }, order));
    await simulation.pass(50);
    return taken.ok ? taken.value.id : taken.refusal.code;
  };
  const cancel = async (id: string): Promise<string> => {
    const answer = await simulation.ask(({ batches }) => batches.cancel(id, BY));
    return answer.ok ? 'cancelled' : answer.refusal.code;
  };
  const oldest = await submit('night', 'db', true);
  assert.equal(await submit('night', 'api', true), 'operation-conflict');
  assert.equal(await submit('morning', 'db', true), 'schedule-conflict');
  const ended: string[] = [];
  for (let count = 0; count < 129; count += 1) ended.push(await submit(`ended-${count}`, 'unbound', false));
  assert.deepEqual(
    [await cancel(ended[0] ?? ''), await cancel(ended[1] ?? '')],
    ['batch-unknown', 'nothing-to-cancel'],
  );
  for (let count = 1; count < 64; count += 1) assert.match(await submit(`open-${count}`, `t${count}`, true), /^batch:/);
  assert.equal(await submit('one-more', 'api', true), 'batch-limit');
  assert.equal(await cancel(oldest), 'cancelled');
});

type Decide = typeof decideBatch;
/** Decides about another record than the stored one. */
const believing =
  (change: (batch: BatchRecord) => BatchRecord): Decide =>
  (batch, e) =>
    decideBatch(change(batch), e);
const instead =
  (kind: BatchDecision['kind']): Decide =>
  (batch, e) => {
    const decision = decideBatch(batch, e);
    return decision.kind === kind ? { kind: 'rest', wakeInMs: null } : decision;
  };
const eachEntry = (change: Partial<BatchRecord['entries'][number]>): Decide =>
  believing((batch) =>
    batch.begunAt ? batch : { ...batch, entries: batch.entries.map((one) => ({ ...one, ...change })) },
  );

/** Takes a new operation id for the same target, once. */
function twice(): Decide {
  let isDone = false;
  return (batch, e) => {
    const isNow = !isDone && e.entries.get('db')?.transaction?.result?.outcome === 'admitted';
    isDone ||= isNow;
    return isNow ? { kind: 'persist', batch: { ...batch, operation: 'all:again' } } : decideBatch(batch, e);
  };
}

const MUTANTS: readonly (readonly [string, keyof typeof SCRIPTS, Decide])[] = [
  ['api went before its providers', 'four targets', eachEntry({ after: [] })],
  ['db was submitted twice', 'four targets', twice()],
  ['blog went over the limit', 'four targets', believing((batch) => ({ ...batch, parallel: 3 }))],
  [
    'db went before its time',
    'a schedule',
    (batch, e) => decideBatch({ ...batch, begunAt: batch.begunAt ?? e.now }, e),
  ],
  ['db began its handover too late', 'a long freeze', instead('cancel')],
  [
    'db undid a newer deployment',
    'a deployment meanwhile',
    (batch, e) =>
      decideBatch(batch, {
        ...e,
        entries: new Map([...e.entries].map(([name, seen]) => [name, { ...seen, record: null }])),
      }),
  ],
  [
    'api undid a newer deployment',
    'a deployment while its turn has not come',
    (batch, e) =>
      decideBatch(batch, {
        ...e,
        entries: new Map([...e.entries].map(([name, { record, transaction }]) => [name, { record, transaction }])),
      }),
  ],
  ['up profile:all did not end', 'four targets', instead('submit')],
];

for (const [fault, name, broken] of MUTANTS) {
  test(`a broken batch is caught: ${fault}`, async () => {
    const { faults } = await run(SCRIPTS[name][0], {}, { decideBatch: broken });
    assert.ok(faults.includes(`batch: ${fault}`), faults.join('; '));
  });
}
