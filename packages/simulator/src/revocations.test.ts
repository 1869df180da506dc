import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { EnginePorts } from '@idunn/authority';
import { pause } from '@idunn/kernel';
import { about, REVOKED_ON_THE_WAY, slowToHear } from './mutants/revocations.ts';
import { type RevocationOrder, withRevocationOrders } from './revocation-orders.ts';
import { buildOf } from './revoker.ts';
import { run } from './run.ts';
import { ALONE, GATED, type Scenario, scenarioOf, twoDeploys } from './scenario.ts';
import { Simulation } from './simulation.ts';
import { pointsTried } from './sweep.ts';
import { answers, endings, running, sound } from './testing/revocations.ts';
import { STRIDE } from './testing/stride.ts';
import type { TargetShape } from './world/sources.ts';

const SEEDS = Number(process.env['REVOCATION_SEEDS'] ?? 12);
const BY = { actor: 'security', tenant: 'local' } as const;
const ROWS: TargetShape = { stores: 1, routed: true };

const ordered = (
  revocationOrders: readonly RevocationOrder[],
  more: Partial<Scenario> = {},
  shape = ROWS,
): Scenario => ({
  ...twoDeploys('good', shape),
  revocationOrders,
  ...more,
});
const andThen = (...later: readonly Partial<Scenario['deploys'][number]>[]): Pick<Scenario, 'deploys'> => ({
  deploys: [
    ...twoDeploys('good').deploys,
    ...later.map((one) => ({ target: 'app', atMs: 2_000, behaviour: 'good' as const, revision: 3, ...one })),
  ],
});

test('I13: a build that serves is revoked only with --stop or --replace, and then never comes back', async () => {
  const revocationOrders = [about(2, 'revoke', 800), about(2, 'stop', 900)];
  const later = andThen({ revision: 2 }, { revision: 2, rollback: true });
  const simulation = new Simulation(ordered(revocationOrders, { ...later, reboots: [{ atMs: 3_000 }] }));
  const report = await simulation.run();
  assert.deepEqual([report.violations, answers(report), running(report)], [[], ['release-in-use', 'revoked'], []]);
  assert.deepEqual(endings(report).slice(2), ['source-revoked', 'release-revoked']);
  const view = await simulation.ask((engine) => engine.target('app'));
  assert.deepEqual([view?.down?.actor, view?.incidents.map(({ code }) => code)], ['security', ['release-revoked']]);
});

test('I6: --stop and --replace are finished after a death at every write and effect', async () => {
  for (const [kind, left, shape] of [
    ['stop', [], { stores: 3, routed: true }],
    ['replace', ['good/1'], ROWS],
  ] as const) {
    const scenario = ordered([about(2, kind, 900)], {}, shape);
    const [before, all] = [(await sound(ordered([], {}, shape))).points, (await sound(scenario)).points];
    assert.ok(all - before > 12, `${all - before} crash points`);
    for (const crashAt of pointsTried(before + 1, all, kind === 'stop' ? 1 : STRIDE)) {
      const report = await sound({ ...scenario, crashAt });
      assert.deepEqual([crashAt, report.crashes, answers(report), running(report)], [crashAt, 1, ['revoked'], left]);
    }
  }
});

test('I13: the candidate is revoked at each moment of its deployment', async () => {
  for (const shape of [ROWS, GATED, ALONE]) {
    const seen = new Set<string | undefined>();
    for (let atMs = 205; atMs < 400; atMs += 5 * STRIDE) {
      const { results } = await sound(ordered([about(2, 'stop', atMs)], {}, shape));
      seen.add(results[1]?.outcome);
    }
    assert.ok(seen.has('admitted') && seen.size > 1, [...seen].join());
  }
});

test('I13: a deployment goes on when its incumbent is revoked at any moment of it', async () => {
  for (const shape of [ROWS, GATED, ALONE]) {
    for (let atMs = 205; atMs < 340; atMs += 5 * STRIDE) {
      const report = await sound(ordered([about(1, 'stop', atMs)], {}, shape));
      assert.deepEqual([atMs, answers(report), running(report)], [atMs, ['revoked'], ['good/2']]);
    }
  }
});

test('I13: a revocation waits for no deployment that a freeze holds', async () => {
  const freezes = [{ target: 'app', fromMs: 190, untilMs: 9_000, unreadable: false }];
  const report = await sound(ordered([about(1, 'stop', 600)], { freezes }));
  assert.ok((report.world.ledger.of('build-status')[0]?.atMs ?? 9_000) < 2_000);
  assert.deepEqual([endings(report), running(report)], [['admitted', 'admitted'], ['good/2']]);
});

test('a deployment outlasts a revoked incumbent that is slow to leave', async () => {
  const ports = (all: EnginePorts): EnginePorts => ({
    ...all,
    route: {
      ...all.route,
      async stage(...[target, route, members, ...more]: Parameters<EnginePorts['route']['stage']>) {
        if (members.length === 0) await pause(all.timers, 5_000);
        return all.route.stage(target, route, members, ...more);
      },
    },
  });
  for (const shape of [ROWS, ALONE]) {
    const report = await sound(ordered([about(1, 'stop', 190)], {}, shape), { ports });
    assert.deepEqual([endings(report), running(report)], [['admitted', 'admitted'], ['good/2']]);
  }
});

test('a repeat of a revocation writes the copy that is missing', async () => {
  const simulation = new Simulation(ordered([about(1, 'revoke', 900)]));
  const { world } = await simulation.run();
  const build = buildOf('app', 'good/1');
  world.revocations.clear();
  await simulation.ask(({ releases }) => releases.change({ ...BY, build, verb: 'revoke' }));
  assert.deepEqual([...world.revocations.keys()], [build]);
});

test('I13: a deployment that is stuck gives way when its incumbent is revoked', async () => {
  const deploys = twoDeploys('never-active').deploys.map((one, index) => ({ ...one, newSchema: index === 1 }));
  const report = await sound(ordered([about(1, 'stop', 3_000)], { deploys }));
  assert.deepEqual(
    [report.results[1]?.outcome, answers(report), running(report)],
    ['operator-required', ['revoked'], []],
  );
});

test('I13: a commit that was decided before the revocation meets a conflict', async () => {
  const report = await sound(REVOKED_ON_THE_WAY, { ports: slowToHear(true) });
  assert.deepEqual([endings(report)[1], running(report)], ['release-revoked', ['good/1']]);
});

test('I9: a retired build is restarted but not deployed, until it is admitted again', async () => {
  const revocationOrders = [about(1, 'retire', 800), about(2, 'retire', 810), about(1, 'admit', 3_000)];
  const back = { revision: 1, rollback: true };
  const kills = [{ target: 'app', atMs: 900 }];
  const report = await sound(
    ordered(revocationOrders, { kills, ...andThen({ revision: 2 }, back, { ...back, atMs: 4_000 }) }),
  );
  assert.equal(report.world.ledger.of('told-restored').length, 1);
  assert.deepEqual(endings(report).slice(2), ['unchanged', 'release-retired', 'admitted']);
});

test('--replace revokes nothing where no other build can take over', async () => {
  const none = await sound(ordered([about(1, 'retire', 800), about(2, 'replace', 900)]));
  assert.deepEqual([answers(none), running(none)], [['retired', 'release-not-replaced'], ['good/2']]);
  const later = andThen({ atMs: 600, newSchema: true });
  const failed = await sound(ordered([{ ...about(3, 'replace', 1_500), ref: 'good/3!' }], later));
  assert.deepEqual(
    failed.world.ledger.of('build-status').map(({ said, code }) => [said, code]),
    [['retired', 'release-not-replaced']],
  );
  assert.deepEqual(running(failed), ['good/3!']);
});

test('the files of a revoked build outlast its retention', async () => {
  const later = andThen(...[3, 4, 5, 6].map((revision) => ({ revision, atMs: revision * 600 })));
  const { world } = await sound(ordered([about(1, 'revoke', 900)], later));
  const kept = [...world.releases.values()].map(({ build }) => build);
  assert.deepEqual([kept.includes(buildOf('app', 'good/1')), kept.includes(buildOf('app', 'good/2'))], [true, false]);
});

test('I13: records from before a --replace neither restart the build nor stop its replacement', async () => {
  const report = await sound(ordered([about(2, 'replace', 1_000)], { restored: { takenAtMs: 800, atMs: 2_000 } }));
  const [member] = report.world.route('app')?.members ?? [];
  assert.deepEqual([running(report), report.world.processes.get(member?.activation ?? '')?.alive], [['good/1'], true]);
});

test('I13: builds are revoked, retired and admitted amid whatever else befalls them', async () => {
  const said = new Set<string>();
  for (let seed = 1; seed <= SEEDS; seed += 1) {
    const { violations, world } = await run(withRevocationOrders(scenarioOf(seed), 1));
    assert.deepEqual([seed, violations], [seed, []]);
    for (const action of world.ledger.of('build-status')) said.add(action.said);
  }
  assert.ok(said.has('revoked') && said.has('admitting'), [...said].join());
});
