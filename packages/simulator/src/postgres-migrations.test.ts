import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { Command } from '@idunn/authority';
import type { Digest } from '@idunn/kernel';
import { BREAKING, COMPATIBLE, onPostgres } from './mutants/postgres.ts';
import { inPostgres } from './postgres-seeds.ts';
import { type Report, run } from './run.ts';
import { type Scenario, scenarioOf } from './scenario.ts';
import { Simulation } from './simulation.ts';
import { disruptions } from './sweep.ts';
import { EVERY_POINT } from './testing/stride.ts';

/** The last deployment's outcome and way, the build that serves, and what was done to the database meanwhile. */
function end({ violations, results, world }: Report): string {
  assert.deepEqual(violations, []);
  const holder = world.processes.get(world.named('app')?.activation ?? '');
  const firstMs = world.ledger.of('told-admitted')[0]?.atMs ?? 0;
  const steps = world.ledger.of('migration').filter(({ step, atMs }) => step !== 'ended' && atMs > firstMs);
  const { outcome, migration } = results.at(-1) ?? {};
  const way = migration?.overlap ? 'overlap' : 'exclusive';
  return [outcome, way, holder?.alive ? holder.ref : 'nobody', ...steps.map(({ step }) => step)].join(' ');
}

const FAILS = { migration: { fails: 'run' } } as const;
const AT_ONCE = { migration: { fails: 'at-once' } } as const;
const blocked = (undoBlocked: 'rehearsal' | 'backup', how = {}) =>
  onPostgres({ ...BREAKING, requiresUndo: true, ...how }, { migration: { undoBlocked } });
const NO_UNDO = /could not undo a failure. The server is full/;
const HANGS = onPostgres(COMPATIBLE, { migration: { fails: 'hanging' } });
const NAMED = onPostgres(COMPATIBLE, { migration: {} });
const KEPT = /database keeps whatever this deployment has changed.*The backup from before is \/backups\//;

const SCRIPTS: readonly (readonly [string, Scenario, string, reason?: RegExp])[] = [
  ['no change', onPostgres({}), 'admitted exclusive good/2'],
  ['no change, with overlap', onPostgres({ overlap: true }), 'admitted overlap good/2'],
  ['a release command that changes nothing', onPostgres({ releaseCommand: true }), 'admitted exclusive good/2 began'],
  ['backup_on_deploy', onPostgres({ overlap: true, backupOnDeploy: true }), 'admitted overlap good/2 backed-up'],
  ['a compatible change', onPostgres(COMPATIBLE), 'admitted overlap good/2 backed-up began'],
  ['a breaking change', onPostgres(BREAKING), 'admitted exclusive good/2 backed-up began'],
  [
    'a breaking change at the start',
    onPostgres({ overlap: true, changes: 'breaking' }),
    'admitted exclusive good/2 backed-up',
  ],
  [
    'an incumbent that cannot be killed',
    onPostgres(BREAKING, {}, ['unkillable', 'good']),
    'admitted exclusive good/2 backed-up began',
  ],
  ['files beside the database', onPostgres(COMPATIBLE, { stores: 2 }), 'admitted exclusive good/2 backed-up began'],
  [
    'a migration with from',
    { ...NAMED, deploys: NAMED.deploys.map((one) => ({ ...one, newSchema: one.revision === 2 })) },
    'admitted exclusive good/2! backed-up began',
  ],
  ['a failed backup', onPostgres(COMPATIBLE, { migration: { fails: 'backup' } }), 'aborted overlap good/1'],
  ['a failed run', onPostgres(COMPATIBLE, FAILS), 'aborted overlap good/1 backed-up began', KEPT],
  ['a run that hangs', HANGS, 'aborted overlap good/1 backed-up began', KEPT],
  [
    'a cancelled run',
    { ...HANGS, orders: [{ atMs: 900, kind: 'cancel', target: 'app' }] },
    'cancelled overlap good/1 backed-up began',
    KEPT,
  ],
  [
    'a failed candidate',
    onPostgres(COMPATIBLE, {}, ['good', 'says-failed']),
    'rolled-back overlap good/1 backed-up began',
    KEPT,
  ],
  ['a failed breaking run', onPostgres(BREAKING, FAILS), 'rolled-back exclusive good/1 backed-up began put-back'],
  [
    'a run that commits nothing',
    onPostgres(BREAKING, AT_ONCE),
    'rolled-back exclusive good/1 backed-up began',
    /committed nothing/,
  ],
  ['no way back', blocked('rehearsal'), 'aborted exclusive good/1', NO_UNDO],
  ['no way back after the fence', blocked('backup'), 'rolled-back exclusive good/1 backed-up', NO_UNDO],
  [
    'no way back, and none required',
    blocked('rehearsal', { requiresUndo: undefined }),
    'admitted exclusive good/2 backed-up began',
  ],
  ['no way back, and none needed', blocked('rehearsal', COMPATIBLE), 'admitted overlap good/2 backed-up began'],
  [
    'a failed run without a backup',
    onPostgres({ releaseCommand: true }, FAILS),
    'rolled-back exclusive good/1 began',
    /No backup was taken/,
  ],
  ['a failed candidate without a backup', onPostgres({}, {}, ['good', 'says-failed']), 'rolled-back exclusive good/1'],
  [
    'a server that is away for a while',
    { ...onPostgres(COMPATIBLE), unreadable: [{ what: 'lease', target: 'app', fromMs: 620, untilMs: 1_500 }] },
    'admitted overlap good/2 backed-up began',
  ],
];

for (const [name, scenario, expected, reason] of SCRIPTS) {
  test(`${name}: ${expected}`, async () => {
    const report = await run(scenario);
    const said = report.results.at(-1)?.refusal?.reason ?? '';
    assert.equal(end(report), expected, `${end(report)}: ${said}`);
    assert.ok(![...report.world.migrations.values()].some(({ hasClone }) => hasClone));
    if (reason === undefined) assert.doesNotMatch(said, /database keeps/);
    else assert.match(said, reason);
  });
}

test('P6: after a breaking change has had traffic, neither the backup nor the old build comes back', async () => {
  const report = await run(onPostgres(BREAKING, { worker: 'restart-process' }, ['good', 'worker-exits-at-start']));
  assert.match(end(report), /^operator-required exclusive (?!good)\S+ backed-up began$/);
});

test('with nothing to run or back up, the candidate waits at its gate before the incumbent stops', async () => {
  const { world } = await run(onPostgres({}));
  const order = world.ledger.entries.map(({ kind }) => kind).filter((kind) => kind === 'started' || kind === 'ended');
  assert.deepEqual(order, ['started', 'started', 'ended']);
});

test('I9: an incumbent that dies during a long migration is restarted meanwhile', async () => {
  const report = await run({ ...HANGS, kills: [{ target: 'app', atMs: 900 }] });
  assert.equal(end(report), 'aborted overlap good/1 backed-up began');
  const told = report.world.ledger.entries.filter(({ kind }) => kind === 'told-restored' || kind === 'told-ended');
  assert.deepEqual(
    told.map(({ kind }) => kind),
    ['told-restored', 'told-ended'],
  );
});

test('I8: a freeze that comes during the backup holds the migration back', async () => {
  const scenario = onPostgres(COMPATIBLE);
  const beginMs = new Simulation(scenario).time.nowMs;
  const timeOf = ({ world }: Report, step: string): number =>
    (world.ledger.of('migration').findLast((one) => one.step === step)?.atMs ?? 0) - beginMs;
  const fromMs = timeOf(await run(scenario), 'backed-up');
  const report = await run({ ...scenario, freezes: [{ target: 'app', fromMs, untilMs: 9_000, unreadable: false }] });
  assert.equal(end(report), 'admitted overlap good/2 backed-up began');
  assert.ok(timeOf(report, 'began') >= 9_000);
});

test('P6: records from the middle of a migration neither take the lease nor restore its backup', async () => {
  for (const scenario of [onPostgres(BREAKING), onPostgres(BREAKING, FAILS), onPostgres(COMPATIBLE)]) {
    for (let takenAtMs = 520; takenAtMs < 740; takenAtMs += EVERY_POINT ? 5 : 60) {
      const { violations } = await run({ ...scenario, restored: { takenAtMs, atMs: 3_000 } });
      assert.deepEqual([takenAtMs, violations.slice(0, 1)], [takenAtMs, []]);
    }
  }
});

test('after records from the middle of a migration, the refusal names the command that serves again', async () => {
  const simulation = new Simulation({ ...onPostgres(BREAKING), restored: { takenAtMs: 620, atMs: 3_000 } });
  const report = await simulation.run();
  assert.match(end(report), /^operator-required exclusive nobody/);
  assert.match(report.results.at(-1)?.refusal?.remedy ?? '', /Run idunn up app/);
  const up = { kind: 'up', ref: 'good/2', target: 'app', operationId: 'again', actor: 'ops', tenant: 'local' } as const;
  const taken = await simulation.ask((engine) => engine.submit(up));
  assert.equal(taken.ok && (await simulation.resultOf(taken.value.transaction)).outcome, 'admitted');
});

test('a server that goes away during a failed migration delays the restore, and needs no operator', async () => {
  for (let fromMs = 600; fromMs < 720; fromMs += EVERY_POINT ? 3 : 40) {
    const unreadable = [{ what: 'lease', target: 'app', fromMs, untilMs: 20_000 }] as const;
    assert.match(end(await run({ ...onPostgres(BREAKING, FAILS), unreadable })), /^rolled-back exclusive good\/1/);
  }
});

test('I9: a reboot between the steps of the fence ends with a new launch', async () => {
  const scenario = onPostgres({});
  const { world } = await run(scenario);
  const lockedMs = world.ledger.of('row').at(-2)?.atMs ?? 0;
  const report = await run({ ...scenario, reboots: [{ atMs: lockedMs + 0.5 - new Simulation(scenario).time.nowMs }] });
  assert.equal(end(report), 'admitted exclusive good/2');
  const rows = report.world.ledger.of('row').map(({ activation }) => activation !== null);
  assert.deepEqual(rows.slice(-3), [false, false, true]);
});

const SWEPT = [
  ['no change', onPostgres({}), 'admitted'],
  ['a compatible change', onPostgres(COMPATIBLE, { worker: 'restart-process' }), 'admitted'],
  ['a breaking change', onPostgres(BREAKING, { worker: 'restart-process' }), 'admitted'],
  ['a failed compatible change', onPostgres(COMPATIBLE, FAILS), 'aborted'],
  ['a failed breaking change', onPostgres(BREAKING, FAILS), 'rolled-back'],
  ['a breaking change that commits nothing', onPostgres(BREAKING, AT_ONCE), 'rolled-back'],
  ['no way back after the fence', blocked('backup'), 'rolled-back'],
] as const;

for (const [name, scenario, outcome] of SWEPT) {
  for (const what of ['death', 'incumbent', 'reboot'] as const) {
    test(`P1 to P6: ${name}, with the disruption "${what}" at each step`, async () => {
      const struck = await disruptions(scenario, what, EVERY_POINT ? 1 : what === 'death' ? 7 : 19);
      assert.ok(struck.length > 0);
      // A reboot interrupts the run, and a dead incumbent makes a deployment exclusive.
      const isFixed = what === 'death' || (what === 'incumbent' && outcome === 'admitted');
      assert.deepEqual(
        struck.filter((one) => one.violations.length > 0 || (isFixed && one.outcome !== outcome)),
        [],
      );
    });
  }
}

type Request<C = Command> = C extends unknown ? Omit<C, 'target' | 'operationId' | 'actor' | 'tenant'> : never;

/** Runs an operator's commands one by one. */
function operate(scenario: Scenario) {
  const simulation = new Simulation({ ...scenario, deploys: [] });
  simulation.begin();
  let count = 0;
  return async (request: Request) => {
    count += 1;
    const command = { ...request, target: 'app', operationId: `command-${count}`, actor: 'ops', tenant: 'local' };
    const taken = await simulation.ask((engine) => engine.submit(command));
    return taken.ok ? simulation.resultOf(taken.value.transaction) : assert.fail(taken.refusal.reason);
  };
}

for (const way of ['the pair', 'the backup']) {
  test(`a rollback across a breaking change succeeds only with ${way} that its refusal names`, async () => {
    const command = operate(onPostgres(BREAKING));
    await command({ kind: 'up', ref: 'good/1' });
    const { migration } = await command({ kind: 'up', ref: 'good/2' });
    const { refusal } = await command({ kind: 'rollback', to: null, allowBreaking: `sha256:${'0'.repeat(64)}` });
    assert.equal(refusal?.code, 'contract-breaking');
    const [, file = '', to = '', pair] = /--from (\S+).*--to (\S+) --allow-breaking (\S+)$/.exec(refusal.remedy) ?? [];
    assert.equal(file, migration?.backup);
    if (way === 'the backup') {
      await command({ kind: 'down' });
      await command({ kind: 'restore', file });
    }
    const back = await command({ kind: 'rollback', to, ...(way === 'the pair' && { allowBreaking: pair as Digest }) });
    assert.deepEqual([back.refusal, back.outcome, back.migration?.tookMs], [null, 'admitted', null]);
  });
}

test('the override runs a migration without a way back, and says so before the old version stops', async () => {
  const command = operate(blocked('rehearsal'));
  await command({ kind: 'up', ref: 'good/1' });
  assert.match((await command({ kind: 'up', ref: 'good/2' })).refusal?.remedy ?? '', /idunn up app --without-undo$/);
  const { outcome, warnings } = await command({ kind: 'up', ref: 'good/2', withoutUndo: true });
  assert.deepEqual([outcome, warnings?.length], ['admitted', 1]);
});

test('P6: a restore that keeps the database leaves its later changes', async () => {
  const command = operate(onPostgres(BREAKING));
  await command({ kind: 'up', ref: 'good/1' });
  const { migration } = await command({ kind: 'up', ref: 'good/2' });
  await command({ kind: 'down' });
  const { outcome } = await command({ kind: 'restore', file: migration?.backup ?? '', keepsDatabase: true });
  const { refusal } = await command({ kind: 'up', ref: 'good/1' });
  assert.deepEqual([outcome, refusal?.code], ['done', 'contract-breaking']);
});

test('the first deployment migrates a database that was restored before it', async () => {
  const command = operate(onPostgres(COMPATIBLE));
  assert.equal((await command({ kind: 'restore', file: '/backups/good' })).outcome, 'done');
  const { outcome, migration } = await command({ kind: 'up', ref: 'good/1' });
  assert.deepEqual([outcome, migration?.step, typeof migration?.backup], ['admitted', 'proven', 'string']);
});

test('a state in PostgreSQL keeps every invariant amid whatever else befalls it', async () => {
  const broken: unknown[] = [];
  for (let seed = 1; seed <= Number(process.env['POSTGRES_SEEDS'] ?? 6); seed += 1) {
    const { violations } = await run(inPostgres(scenarioOf(seed), 1));
    if (violations.length > 0) broken.push([seed, violations[0]]);
  }
  assert.deepEqual(broken, []);
});

const ONCE_BROKEN: readonly (readonly [number, string])[] = [
  [341, 'I12: a restart with overlap ended the old process amid a request'],
  [380, 'a program that must run alone was started beside one that was only locked out'],
];

for (const [seed, what] of ONCE_BROKEN) {
  test(`seed ${seed}: ${what}`, async () =>
    assert.deepEqual((await run(inPostgres(scenarioOf(seed), 1))).violations, []));
}
