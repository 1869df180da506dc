import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { Command } from '@idunn/authority';
import { run } from './run.ts';
import { ALONE, GATED, NO_FAULTS, type Scenario, twoDeploys } from './scenario.ts';
import { Simulation } from './simulation.ts';
import { disruptions } from './sweep.ts';
import { commitOf, refOf, type TargetShape } from './world/sources.ts';

/** Two good deployments, and back to the first. */
function thereAndBack(shape?: TargetShape): Scenario {
  const two = twoDeploys('good', shape);
  return {
    ...two,
    deploys: [...two.deploys, { target: 'app', atMs: 2_000, behaviour: 'good', revision: 1, rollback: true }],
  };
}

test('I6: a rollback goes on from a death at every write and around every effect', async () => {
  for (const [shape, every] of [
    [undefined, 1],
    [GATED, 3],
    [ALONE, 3],
  ] as const) {
    const struck = await disruptions(thereAndBack(shape), 'death', every);
    assert.ok(struck.length > 20, `${struck.length} crash points`);
    assert.deepEqual(
      struck.filter(({ outcome, violations }) => outcome !== 'admitted' || violations.length > 0),
      [],
    );
  }
});

test('a rollback breaks no invariant when the machine reboots, or either process dies', async () => {
  for (const what of ['reboot', 'incumbent', 'candidate'] as const) {
    const struck = await disruptions(thereAndBack(), what, 5);
    assert.deepEqual(
      struck.flatMap(({ violations }) => violations),
      [],
    );
  }
});

test('I8: a freeze holds a rollback like any deployment', async () => {
  const freezes = [{ target: 'app', fromMs: 1_500, untilMs: 6_000, unreadable: false }];
  const { results, violations } = await run({ ...thereAndBack(), freezes });
  assert.deepEqual(violations, []);
  assert.equal(results[2]?.revision, commitOf('app', refOf('good', 1)));
  assert.ok((results[2]?.durationMs ?? 0) >= 4_000);
});

type Asked =
  | { readonly kind: 'down' }
  | { readonly kind: 'up'; readonly ref: string }
  | { readonly kind: 'rollback'; readonly to: string | null };

function operator() {
  const simulation = new Simulation({
    ...NO_FAULTS,
    seed: 5,
    shapes: { app: { stores: 1, routed: true } },
    deploys: [],
  });
  simulation.begin();
  let next = 1_000;
  const submit = (asked: Asked) => {
    const command: Command = {
      ...asked,
      target: 'app',
      operationId: `op-${(next += 1)}`,
      actor: 'ada',
      tenant: 'local',
    };
    return simulation.ask((engine) => engine.submit(command));
  };
  /** The ref that is admitted afterwards, or the code of the refusal. */
  const ask = async (asked: Asked): Promise<string | undefined> => {
    const taken = await submit(asked);
    if (!taken.ok) return taken.refusal.code;
    const { refusal, revision } = await simulation.resultOf(taken.value.transaction);
    return refusal?.code ?? simulation.world.refs.get(revision ?? '');
  };
  return {
    simulation,
    submit,
    up: (ref: string) => ask({ kind: 'up', ref }),
    rollBack: (ref?: string) => ask({ kind: 'rollback', to: ref === undefined ? null : commitOf('app', ref) }),
  };
}

test('F4: however many candidates fail, the previous release stays; the oldest that served is collected', async () => {
  const { simulation, up, rollBack } = operator();
  for (const revision of [1, 2, 3, 4]) await up(refOf('good', revision));
  for (const revision of [5, 6, 7, 8]) assert.equal(await up(refOf('exits-at-start', revision)), 'candidate-exited');
  await simulation.pass(1_000);
  const installed = [...simulation.world.releases.values()].map(({ revision }) => simulation.world.refs.get(revision));
  assert.deepEqual(installed, ['good/2', 'good/3', 'good/4', 'exits-at-start/8']);
  assert.equal(await rollBack('good/1'), 'release-not-retained');
  assert.equal(await rollBack('exits-at-start/8'), 'release-not-retained');
  assert.equal(await rollBack(), 'good/3');
  assert.equal(await rollBack(), 'good/4');
  assert.equal(await rollBack('good/2'), 'good/2');
});

test('a rollback at once, whenever the old process of the same release ends its drain', async () => {
  for (let afterMs = 0; afterMs <= 260; afterMs += 10) {
    const { simulation, up, rollBack } = operator();
    await up('good/1');
    for (const process of simulation.world.processes.values()) process.open = 1;
    await up('good/2');
    await simulation.pass(afterMs);
    assert.equal(await rollBack(), 'good/1', `after ${afterMs} ms`);
    await simulation.pass(1_000);
    const view = await simulation.ask((engine) => engine.target('app'));
    assert.deepEqual([...simulation.world.projections.keys()], [view?.admitted?.incarnation]);
  }
});

test('a rollback brings a target up that is down', async () => {
  const { simulation, submit, up, rollBack } = operator();
  await up('good/1');
  await up('good/2');
  assert.ok((await submit({ kind: 'down' })).ok);
  assert.equal(await rollBack(), 'good/1');
  const view = await simulation.ask((engine) => engine.target('app'));
  assert.deepEqual([view?.desired, view?.lease?.state, view?.route?.members.length], ['up', 'held', 1]);
});

test('a rollback that a freeze holds can be cancelled, and does not run when the freeze is cleared', async () => {
  const freezes = [{ target: 'app', fromMs: 1_500, untilMs: 6_000, unreadable: false }];
  const orders = [{ atMs: 3_000, kind: 'cancel', target: 'app' }] as const;
  const { results, violations } = await run({ ...thereAndBack(), freezes, orders });
  assert.deepEqual([violations, results[2]?.outcome], [[], 'cancelled']);
});

test('a command that is cancelled in the queue names the release that still serves', async () => {
  const { simulation, submit, up } = operator();
  await up('good/1');
  await submit({ kind: 'up', ref: 'good/2' });
  const queued = await submit({ kind: 'down' });
  assert.ok(queued.ok);
  const { transaction } = queued.value;
  const cancel = { kind: 'cancel', transaction, operationId: 'op-9999', actor: 'ada', tenant: 'local' } as const;
  await simulation.ask((engine) => engine.submit(cancel));
  const { outcome, revision } = await simulation.resultOf(transaction);
  assert.deepEqual([outcome, revision], ['cancelled', commitOf('app', 'good/1')]);
});

test('the second of two rollbacks at once does not bring the bad release back', async () => {
  const { submit, up, rollBack } = operator();
  await up('good/1');
  await up('good/2');
  assert.ok((await submit({ kind: 'rollback', to: null })).ok);
  assert.equal(await rollBack(), 'rollback-ambiguous');
  assert.equal(await rollBack('good/1'), 'good/1');
});
