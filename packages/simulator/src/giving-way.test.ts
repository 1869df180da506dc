// A stalled start, an undo or a restore that cannot finish gives way to a later command, or says why it does not.
import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { EnginePorts } from '@idunn/authority';
import { refusal, refused, seen } from '@idunn/kernel';
import { MARKS } from '@idunn/kernel/messages';
import { ownFaults } from './checkers/check.ts';
import { oneWriter } from './checkers/one-writer.ts';
import { BREAKING } from './mutants/postgres.ts';
import { BACKUPS } from './ports/restore.ts';
import { Scaling, type ScalingCommand } from './scaling.ts';
import { GATED, POSTGRES, type Scenario } from './scenario.ts';
import { pointsTried } from './sweep.ts';
import { EVERY_POINT } from './testing/stride.ts';

const up = (ref: string) => ({ kind: 'up', ref }) as const;
const DOWN = { kind: 'down' } as const;
const RESTORE = { kind: 'restore', file: BACKUPS.good } as const;

interface Played {
  readonly operator: Scaling;
  /** The crash points at which the later command was given, and had ended. */
  readonly span: readonly [number, number];
  readonly facts: readonly unknown[];
}

/** Checks a script without a crash, and then with a crash at each point of its later command. */
async function sweep(play: (scenario: Partial<Scenario>) => Promise<Played>, expected: readonly unknown[]) {
  const check = async (scenario: Partial<Scenario>): Promise<Played['span']> => {
    const { operator, span, facts } = await play({ seed: 2, ...scenario });
    const { world, faults } = operator.simulation;
    assert.deepEqual(
      [scenario, ...facts, ...oneWriter(world), ...ownFaults({ world, faults })],
      [scenario, ...expected],
    );
    return span;
  };
  const [from, to] = await check({});
  const stride = EVERY_POINT ? 1 : Math.ceil((to - from) / 6);
  for (const crashAt of pointsTried(from + 1, to, stride)) await check({ crashAt });
}

async function runLater(operator: Scaling, command: ScalingCommand) {
  const from = operator.simulation.points;
  const { outcome } = await operator.resultOf(await operator.give(command));
  return { outcome, span: [from, operator.simulation.points] as const };
}

const running = ({ simulation }: Scaling): string[] =>
  [...simulation.world.processes.values()].filter(({ alive }) => alive).map(({ ref }) => ref);

/** A project whose start may take ten minutes. While a build that never gets active starts, its host says `detail`. */
function project(scenario: Partial<Scenario>, detail: string): Scaling {
  const ports = (all: EnginePorts): EnginePorts => ({
    ...all,
    channel: {
      ...all.channel,
      presence(activation) {
        const [heard, process] = [
          all.channel.presence(activation),
          operator.simulation.world.processes.get(activation),
        ];
        if (heard.kind !== 'seen' || process?.behaviour !== 'never-active') return heard;
        return seen({ ...heard.value, presence: { ...heard.value.presence, epoch: process.granted, detail } });
      },
    },
  });
  const operator: Scaling = new Scaling(scenario, { ports }, { ...GATED, project: {}, readyMs: 600_000 });
  return operator;
}

async function hang(operator: Scaling, before: readonly ScalingCommand[]): Promise<string> {
  for (const command of before) await operator.resultOf(await operator.give(command));
  const hanging = await operator.give(up('never-active/2'));
  await operator.simulation.pass(5_000);
  return hanging;
}

const STALLED = `${MARKS.stalled}web exited with code 3`;
const LATER = [
  ['a first start', [], up('good/3'), 'admitted', ['good/3']],
  ['a first start', [], { kind: 'remove', deleteState: true }, 'done', []],
  ['a start', [up('good/1')], up('good/3'), 'admitted', ['good/3']],
  ['a start', [up('good/1')], DOWN, 'done', []],
] as const;

for (const [name, before, command, expected, left] of LATER) {
  test(`I1, I6: ${command.kind} ends ${name} that has stalled, wherever the engine dies`, () =>
    sweep(
      async (scenario) => {
        const operator = project(scenario, STALLED);
        await hang(operator, before);
        const { outcome, span } = await runLater(operator, command);
        await operator.simulation.pass(5_000);
        return { operator, span, facts: [outcome, running(operator), operator.simulation.time.nowMs < 60_000] };
      },
      [expected, left, true],
    ));
}

test('a start that is still at work keeps its place, and its wait says what it does', async () => {
  const operator = project({}, 'db does not listen yet');
  const hanging = await hang(operator, []);
  await operator.give(up('good/3'));
  await operator.simulation.pass(120_000);
  const view = await operator.simulation.ask((engine) => engine.transaction(hanging));
  assert.match(view?.waitingOn?.what ?? '', /to be active: db does not listen yet$/);
});

const cancel = (operator: Scaling, transaction: string) =>
  operator.until(async () => {
    const by = { operationId: 'op-cancel', actor: 'ada', tenant: 'local' };
    return (await operator.simulation.engine?.submit({ ...by, kind: 'cancel', transaction })) ?? null;
  });

test('I1, I6: cancel ends a first start, wherever the engine dies', () =>
  sweep(
    async (scenario) => {
      const operator = project(scenario, 'db does not listen yet');
      const hanging = await hang(operator, []);
      const from = operator.simulation.points;
      await cancel(operator, hanging);
      const { outcome } = await operator.resultOf(hanging);
      const [span, left] = [[from, operator.simulation.points] as const, running(operator)];
      return { operator, span, facts: [outcome, left, (await runLater(operator, up('good/3'))).outcome] };
    },
    ['cancelled', [], 'admitted'],
  ));

test('a later start cannot be cancelled, and the time that it waited for the app is not Idunn’s own', async () => {
  const operator = project({}, STALLED);
  const hanging = await hang(operator, [up('good/1')]);
  const refusedCancel = await cancel(operator, hanging);
  assert.match(refusedCancel.ok ? '' : refusedCancel.refusal.remedy, new RegExp(`idunn expire ${hanging}$`));
  await operator.simulation.pass(60_000);
  await operator.give(DOWN);
  const { outcome, durationMs, ownMs, refusal: why } = await operator.resultOf(hanging);
  assert.deepEqual([outcome, durationMs > 60_000, ownMs < 2_000], ['rolled-back', true, true]);
  assert.match(why?.reason ?? '', /for a later command, because the start has stalled: web exited with code 3/);
});

for (const [what, ref, migration] of [
  ['its run', 'good/2', { fails: 'hanging' }],
  ['the new version', 'never-active/2', undefined],
] as const) {
  test(`P2, P6: down ends the undo of a migration whose server went away during ${what}`, () =>
    sweep(
      async (scenario) => {
        const operator = new Scaling(
          scenario,
          {},
          { ...POSTGRES, postgres: BREAKING, ...(migration && { migration }) },
        );
        const { simulation } = operator;
        const { world, time } = simulation;
        await runLater(operator, up('good/1'));
        const failing = await operator.give(up(ref));
        const hasFailed = () =>
          migration
            ? world.ledger.of('migration').filter(({ step }) => step === 'began').length > 1
            : running(operator).includes(ref);
        await time.run(hasFailed, time.nowMs + 10_000);
        await simulation.pass(50);
        world.unreadable.add('lease app');
        await simulation.ask((engine) =>
          engine.submit({ operationId: 'op-end', actor: 'ada', tenant: 'local', kind: 'expire', transaction: failing }),
        );
        const { outcome, span } = await runLater(operator, DOWN);
        const left = running(operator);
        world.unreadable.clear();
        const later = [await runLater(operator, RESTORE), await runLater(operator, up('good/1'))];
        const ended = (await operator.resultOf(failing)).outcome;
        return { operator, span, facts: [ended, outcome, left, later.map((one) => one.outcome)] };
      },
      ['operator-required', 'done', [], ['done', 'admitted']],
    ));
}

/** Leaves a restore that cannot finish until `repair` is called. */
async function jamRestore(scenario: Partial<Scenario>, shape: typeof GATED) {
  let isBroken = true;
  const broken = refused(refusal('restore-unfinished', 'The stores cannot be moved.'));
  const ports = ({ restore, ...others }: EnginePorts): EnginePorts => ({
    ...others,
    ...(restore && {
      restore: { ...restore, replace: async (...request) => (isBroken ? broken : restore.replace(...request)) },
    }),
  });
  const operator = new Scaling(scenario, { ports }, shape);
  await runLater(operator, up('good/1'));
  const restoring = await operator.give(RESTORE);
  await operator.simulation.pass(2_000);
  return { operator, restoring, repair: () => void (isBroken = false) };
}

test('I6: down ends a restore of files that cannot finish, wherever the engine dies', () =>
  sweep(
    async (scenario) => {
      const { operator, restoring, repair } = await jamRestore(scenario, GATED);
      const { outcome, span } = await runLater(operator, DOWN);
      const [left, ended] = [running(operator), await operator.resultOf(restoring)];
      repair();
      const later = [await runLater(operator, RESTORE), await runLater(operator, up('good/1'))];
      return { operator, span, facts: [ended.refusal?.code, outcome, left, later.map((one) => one.outcome)] };
    },
    ['restore-unfinished', 'done', [], ['done', 'admitted']],
  ));

test('I15: down waits for a restore into a database server, and is told why', async () => {
  const { operator, repair } = await jamRestore({}, POSTGRES);
  const down = await operator.give(DOWN);
  await operator.simulation.pass(60_000);
  const view = await operator.simulation.ask((engine) => engine.transaction(down));
  assert.match(view?.waitingOn?.what ?? '', /is ahead and waits for .*The stores cannot be moved/);
  assert.match(view?.waitingOn?.remedy ?? '', /Every command waits, because/);
  repair();
  assert.equal((await operator.resultOf(down)).outcome, 'done');
});
