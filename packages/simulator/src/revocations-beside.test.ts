// Revoked and retired builds beside rollouts, replicas, migrations, jobs, regions and the records of an older Idunn.
import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { Deployable, EnginePorts } from '@idunn/authority';
import { moving } from './move-scenarios.ts';
import { migrating } from './mutants/migrations.ts';
import { about } from './mutants/revocations.ts';
import { buildOf } from './revoker.ts';
import { BY_HAND, staged } from './rollout-scenarios.ts';
import { Scaling } from './scaling.ts';
import { twoDeploys } from './scenario.ts';
import { Simulation } from './simulation.ts';
import { answers, endings, running, sound } from './testing/revocations.ts';
import { STRIDE } from './testing/stride.ts';

const BY = { actor: 'security', tenant: 'local' } as const;

test('I13: a rollout aborts for its candidate and for --stop, and --replace promotes it', async () => {
  for (const [order, ending, left] of [
    [about(2, 'revoke', 1_000), 'release-revoked', ['good/1']],
    [about(2, 'retire', 1_000), 'release-retired', ['good/1']],
    [about(1, 'stop', 1_000), 'rollout-aborted', []],
    [about(1, 'replace', 1_000), 'admitted', ['good/2']],
  ] as const) {
    const report = await sound(staged({ revocationOrders: [order] }, { rollout: BY_HAND }));
    const said = order.kind === 'retire' ? 'retired' : 'revoked';
    assert.deepEqual([order, answers(report), endings(report)[1], running(report)], [order, [said], ending, left]);
  }
});

test('I14: a tenant does not skip the stages by --replace', async () => {
  const fleet = new Scaling({}, {}, { rollout: BY_HAND });
  const { simulation } = fleet;
  await fleet.resultOf(await fleet.give({ kind: 'up', ref: 'good/1' }));
  await fleet.give({ kind: 'up', ref: 'good/2' });
  await simulation.pass(1_000);
  const asked = { ...BY, tenant: 'shop', build: buildOf('app', 'good/1'), verb: 'revoke', inUse: 'replace' } as const;
  await simulation.ask(({ releases }) => releases.change(asked));
  await simulation.pass(2_000);
  assert.deepEqual(running(simulation), ['good/1', 'good/2']);
});

test('I13: the replicas of a deployment all serve, whenever their old build is revoked', async () => {
  for (let afterMs = 0; afterMs < 500; afterMs += 25 * STRIDE) {
    const fleet = new Scaling({}, {}, { replicas: 3 });
    const { simulation } = fleet;
    await fleet.resultOf(await fleet.give({ kind: 'up', ref: 'good/1' }));
    const second = await fleet.give({ kind: 'up', ref: 'good/2' });
    await simulation.pass(afterMs);
    const build = buildOf('app', 'good/1');
    await simulation.ask(({ releases }) => releases.change({ ...BY, build, verb: 'revoke', inUse: 'stop' }));
    const { outcome } = await fleet.resultOf(second);
    await simulation.pass(1_000);
    const expected = [afterMs, 'admitted', ['good/2', 'good/2', 'good/2'], []];
    assert.deepEqual([afterMs, outcome, running(simulation), simulation.faults], expected);
  }
});

test('I1: a revocation meets a restore and a restart at each of their moments', async () => {
  for (const kind of ['restore', 'restart'] as const) {
    for (let atMs = 880; atMs < 1_050; atMs += 10 * STRIDE) {
      const orders = [{ atMs: 900, kind, target: 'app' }];
      const report = await sound({ ...twoDeploys('good'), orders, revocationOrders: [about(2, 'stop', atMs)] });
      assert.deepEqual([kind, atMs, answers(report), running(report)], [kind, atMs, ['revoked'], []]);
    }
  }
});

test('I13: every replica leaves a revoked build, whenever in its deployment that is', async () => {
  for (const inUse of ['stop', 'replace'] as const) {
    for (let afterMs = 50; afterMs < 500; afterMs += 50 * STRIDE) {
      const fleet = new Scaling({}, {}, { replicas: 3 });
      const { simulation } = fleet;
      await fleet.resultOf(await fleet.give({ kind: 'up', ref: 'good/1' }));
      const second = await fleet.give({ kind: 'up', ref: 'good/2' });
      await simulation.pass(afterMs);
      const build = buildOf('app', 'good/2');
      await simulation.ask(({ releases }) => releases.change({ ...BY, build, verb: 'revoke', inUse }));
      const seen = await simulation.ask(({ releases }) => releases.show(build, 30_000));
      const left = running(simulation);
      assert.deepEqual([afterMs, seen.ok && [seen.value.state, seen.value.unseen]], [afterMs, ['revoked', []]]);
      assert.ok(!left.includes('good/2') && (inUse === 'stop' || left.length >= 3), `${afterMs}: ${left.join()}`);
      await fleet.resultOf(second);
      await fleet.run({ kind: 'up', ref: 'good/3' }, 0, ['good/3', 'good/3', 'good/3']);
      assert.deepEqual([afterMs, fleet.violations], [afterMs, []]);
    }
  }
});

test('I13: either build is revoked at each moment of a migration', async () => {
  const scenario = migrating({});
  const fromMs = scenario.deploys[1]?.atMs ?? 0;
  const seen = new Set<string | undefined>();
  for (const ref of ['good/1', 'good/2!']) {
    for (let atMs = fromMs; atMs < fromMs + 500; atMs += 12 * STRIDE) {
      const { results } = await sound({ ...scenario, revocationOrders: [{ atMs, kind: 'stop', target: 'app', ref }] });
      seen.add(results[1]?.outcome);
    }
  }
  assert.ok(seen.has('admitted') && seen.has('rolled-back'), [...seen].join());
});

test('I13: no job of a revoked build starts', async () => {
  const job = { cron: '* * * * * *', takesMs: 100, overlap: 'skip', timeoutMs: 5_000 } as const;
  const scenario = twoDeploys('good', { stores: 1, routed: true, job });
  const [faultless, revoked] = [
    await sound(scenario),
    await sound({ ...scenario, revocationOrders: [about(2, 'stop', 2_500)] }),
  ];
  assert.deepEqual([faultless.world.jobRuns.length > 10, revoked.world.jobRuns.length], [true, 2]);
});

test('I13: a service does not come back to a machine that has revoked its build', async () => {
  const moves = [
    { atMs: 500, what: 'leaves' },
    { atMs: 1_000, what: 'arrives' },
    { atMs: 2_000, what: 'leaves' },
    { atMs: 3_000, what: 'arrives' },
  ] as const;
  const home = moving({ stores: 1, routed: true }, moves);
  const arrived = running(await sound(home));
  const revocationOrders = [{ ...about(1, 'revoke', 2_500), ref: arrived[0] ?? assert.fail() }];
  const report = await sound({ ...home, revocationOrders });
  const failed = report.world.ledger.of('move').find(({ step }) => step === 'failed');
  assert.deepEqual([answers(report), failed?.code, running(report)], [['revoked'], 'release-revoked', []]);
});

test('a machine that has revoked a build does not say that it is ready for it', async () => {
  const simulation = new Simulation({ ...twoDeploys('good'), revocationOrders: [about(1, 'revoke', 900)] });
  await simulation.run();
  const subject = { build: buildOf('app', 'good/1'), plan: buildOf('app', 'no plan') } as Deployable;
  const ready = await simulation.ask(({ moves }) => moves.stage('app', subject));
  assert.equal(ready.ok || ready.refusal.code, 'release-revoked');
});

test('builds that an older Idunn installed get their records at the first start', async () => {
  let isOlder = true;
  const ports = ({ store, ...others }: EnginePorts): EnginePorts => ({
    ...others,
    store: {
      ...store,
      async commit(batch) {
        if (!isOlder) return store.commit(batch);
        const mutations = batch.mutations.filter(({ key }) => key.kind !== 'release');
        return store.commit({ ...batch, mutations, requires: [] });
      },
    },
  });
  const simulation = new Simulation(twoDeploys('good'), { ports });
  await simulation.run();
  isOlder = false;
  simulation.crash('an upgrade');
  await simulation.pass(1_000);
  const found: string[] = [];
  for (const ref of ['good/1', 'good/2']) {
    const seen = await simulation.ask(({ releases }) => releases.show(buildOf('app', ref)));
    found.push(seen.ok ? [seen.value.actor, ...seen.value.uses.map(({ role }) => role)].join(' ') : seen.refusal.code);
  }
  assert.deepEqual(found, ['idunn retained', 'idunn serves']);
});
