import assert from 'node:assert/strict';
import { test } from 'node:test';
import { ownFaults } from './checkers/check.ts';
import { BACKUPS } from './ports/restore.ts';
import { Scaling } from './scaling.ts';
import { GATED, type Scenario } from './scenario.ts';
import { pointsTried } from './sweep.ts';
import { EVERY_POINT } from './testing/stride.ts';

const SHAPES = { app: { ...GATED, migration: { everyRelease: true } }, queue: GATED, cache: GATED } as const;
const BY = { actor: 'ada', tenant: 'local' };

const restoring = (files: { app?: string; queue?: string } = {}) =>
  ({
    kind: 'restore',
    file: files.app ?? BACKUPS.good,
    parts: [
      { target: 'queue', file: files.queue ?? BACKUPS.good },
      { target: 'cache', file: BACKUPS.good },
    ],
  }) as const;

async function liveApp(faults: Partial<Scenario> = {}) {
  const operator = new Scaling({ shapes: SHAPES, ...faults });
  const { simulation } = operator;
  const { world } = simulation;
  for (const target of Object.keys(SHAPES)) {
    const up = { kind: 'up', ref: 'good/1', target, operationId: `first-${target}`, ...BY } as const;
    const taken = await simulation.ask((engine) => engine.submit(up));
    await operator.resultOf(taken.ok ? taken.value.transaction : assert.fail());
  }
  const second = await operator.resultOf(await operator.give({ kind: 'up', ref: 'good/2' }));
  const before = world.ledger.entries.length;

  /** Checks that all serve again. Returns each replacement of data and each start, in their order. */
  async function script(): Promise<string[]> {
    await simulation.pass(8_000);
    assert.deepEqual(ownFaults({ world, faults: simulation.faults }), []);
    for (const target of Object.keys(SHAPES))
      assert.ok(world.processes.get(world.named(target)?.activation ?? '')?.alive, `${target} does not serve`);
    return world.ledger.entries.slice(before).flatMap((entry) => {
      if (entry.kind === 'exchange' && entry.isWhole) return `restored ${entry.target}`;
      return entry.kind === 'started' ? `started ${world.processes.get(entry.activation)?.activation.target}` : [];
    });
  }
  return { operator, simulation, script, backupOfFirst: second.migration?.backup ?? assert.fail() };
}

const restoredIn = (script: readonly string[]): string[] =>
  script.filter((step) => step.startsWith('restored')).toSorted();
const ALL = ['restored app', 'restored cache', 'restored queue'];

async function restoreAll(code: { withCode?: true }, faults: Partial<Scenario> = {}) {
  const { operator, simulation, script, backupOfFirst } = await liveApp(faults);
  const from = simulation.points;
  const { outcome } = await operator.resultOf(await operator.give({ ...restoring({ app: backupOfFirst }), ...code }));
  const to = simulation.points;
  const steps = await script();
  const stopped = steps.slice(
    steps.indexOf('restored app'),
    steps.indexOf('started app', steps.indexOf('restored app')),
  );
  assert.deepEqual([faults, outcome, restoredIn(steps), restoredIn(stopped)], [faults, 'done', ALL, ALL]);
  return { from, to, stopped };
}

for (const [name, code] of Object.entries({ 'its live code': {}, 'its backup’s code': { withCode: true } } as const)) {
  test(`I6: an app starts ${name} only after its parts are restored, whenever engine or machine dies`, async () => {
    const { from, to, stopped } = await restoreAll(code);
    assert.ok(stopped.includes('started queue') && stopped.includes('started cache'));
    for (const at of pointsTried(from + 1, to, EVERY_POINT ? 1 : 23)) {
      await restoreAll(code, { crashAt: at });
      await restoreAll(code, { disruption: { at, what: 'reboot' } });
    }
  });
}

test('I7: one damaged backup stops nothing, and a failed restore of the app leaves its parts running', async () => {
  for (const [files, code, steps] of [
    [{ app: BACKUPS.damaged }, 'backup-damaged', []],
    [{ queue: BACKUPS.damaged }, 'backup-damaged', []],
    [{ app: BACKUPS.vanishing }, 'backup-unreadable', ['started app']],
  ] as const) {
    const { operator, simulation, script } = await liveApp();
    const { refusal } = await operator.resultOf(await operator.give(restoring(files)));
    assert.deepEqual([refusal?.code, await script()], [code, steps]);
    assert.equal((await simulation.ask((engine) => engine.target('cache')))?.transaction, null);
  }
});

test('a part that fails after the app’s data is replaced is named, and everything starts again', async () => {
  const { operator, script } = await liveApp();
  const { warnings = [] } = await operator.resultOf(await operator.give(restoring({ queue: BACKUPS.vanishing })));
  assert.match(warnings.join(), /queue is NOT restored/);
  assert.deepEqual(restoredIn(await script()), ['restored app', 'restored cache']);
});

test('I12: two commands run in turn, a repeat runs nothing, and one without the parts conflicts', async () => {
  const { simulation, script } = await liveApp();
  const submit = async (operationId: string, more = {}): Promise<boolean | string> => {
    const command = { ...restoring(), target: 'app', operationId, ...BY, ...more };
    const taken = await simulation.ask((engine) => engine.submit(command));
    return taken.ok ? taken.value.repeated : taken.refusal.code;
  };
  const answers = [await submit('r1'), await submit('r2'), await submit('r1'), await submit('r1', { parts: [] })];
  assert.deepEqual(answers, [false, false, true, 'operation-conflict']);
  assert.deepEqual(restoredIn(await script()), [...ALL, ...ALL].toSorted());
});
