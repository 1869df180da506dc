import assert from 'node:assert/strict';
import { test } from 'node:test';
import { conflicting, depending } from './dependency-scenarios.ts';
import { run } from './run.ts';
import { ALONE, type Scenario } from './scenario.ts';
import { Simulation } from './simulation.ts';
import { sweep } from './sweep.ts';
import { STRIDE } from './testing/stride.ts';

/** How each deployment ended, in a run that breaks nothing. */
async function ends(scenario: Scenario): Promise<string[]> {
  const { violations, results } = await run(scenario);
  assert.deepEqual(violations, []);
  return results.map((result) => result?.refusal?.code ?? result?.outcome ?? 'open');
}

const broken = async (scenario: Scenario) =>
  (await sweep(scenario, {}, STRIDE)).failing.map(({ crashAt, report }) => [crashAt, report.violations]);

const again = (scenario: Scenario, more: Partial<Scenario['deploys'][number]>): Scenario => ({
  ...scenario,
  deploys: [...scenario.deploys, { target: 'db', atMs: 1_000, behaviour: 'good', revision: 2, ...more }],
});

for (const kind of ['bootstrap', 'required'] as const) {
  test(`I4: a ${kind} dependency is waited for, wherever the daemon dies`, async () => {
    const scenario = depending(kind, { app: 10, db: 300 });
    assert.deepEqual(await ends(scenario), ['admitted', 'admitted']);
    assert.deepEqual(await broken(scenario), []);
  });

  test(`I7: the wait for a ${kind} dependency ends at its deadline, and names the provider`, async () => {
    const { results } = await run(depending(kind, { app: 10 }));
    assert.equal(results[0]?.refusal?.reason, 'app → needs events (events-v1) → db is not live.');
  });
}

test('I7: an incumbent that cannot overlap is not stopped while a required provider is down', async () => {
  const scenario = again(depending('required', { db: 10, app: 200 }, ALONE), { target: 'app' });
  const ended = await ends({ ...scenario, orders: [{ kind: 'down', target: 'db', atMs: 600 }] });
  assert.equal(ended[2], 'dependency-not-ready');
});

test('a provider is Ready while one of its replicas is', async () => {
  const scenario = depending('bootstrap', { db: 10, app: 2_000 });
  const db = { stores: 0, routed: true, provides: true, replicas: 2 } as const;
  const holds = [{ target: 'db', fromMs: 1_500, untilMs: 200_000, unreadable: false }];
  const kills = [{ target: 'db', atMs: 1_600 }];
  const { results } = await run({ ...scenario, shapes: { ...scenario.shapes, db }, holds, kills });
  assert.deepEqual(
    results.map((result) => result?.outcome),
    ['admitted', 'admitted'],
  );
});

test('a provider is not Ready while its own provider is down, and the wait ends when that returns', async () => {
  const { shapes, ...scenario } = depending('required', { app: 1_500 });
  const needs = (provider: string) => ({
    after: [],
    before: [],
    conflicts: [],
    dependencies: [{ kind: 'required', capability: 'events', schema: 'events-v1', provider } as const],
  });
  const plain = { stores: 1, routed: true, provides: true } as const;
  const deploy = (target: string, atMs: number) => ({ target, atMs, behaviour: 'good', revision: 1 }) as const;
  const chain: Scenario = {
    ...scenario,
    shapes: { ...shapes, db: { ...plain, graph: needs('disk') }, disk: plain },
    deploys: [deploy('disk', 10), deploy('db', 300), ...scenario.deploys],
    orders: [{ kind: 'down', target: 'disk', atMs: 1_000 }],
  };
  const { results } = await run(chain);
  assert.match(results[2]?.refusal?.reason ?? '', /^app → needs .* → db → needs .* → disk is down\.$/);
  const mended = { ...chain, deploys: [...chain.deploys, deploy('disk', 2_000)] };
  assert.deepEqual((await ends(mended)).slice(0, 4), ['admitted', 'admitted', 'admitted', 'admitted']);
});

test('an optional dependency holds nothing up', async () => {
  assert.deepEqual(await ends(depending('optional', { app: 10 })), ['admitted']);
});

test('of two conflicting commands exactly one wins, however they race and wherever the daemon dies', async () => {
  const winners = new Set<number>();
  for (let atMs = 1; atMs <= 60; atMs += 2) {
    const ended = await ends({ ...conflicting({ app: 30, other: atMs }), seed: atMs });
    assert.deepEqual(ended.toSorted(), ['admitted', 'target-conflict'], `other at ${atMs}`);
    winners.add(ended.indexOf('admitted'));
  }
  assert.equal(winners.size, 2);
  assert.deepEqual(await broken(conflicting({ app: 10, other: 10 })), []);
});

test('a provider is upgraded under its dependent, and keeps the schema that it needs', async () => {
  const both = depending('bootstrap', { db: 10, app: 200 });
  assert.equal((await ends(again(both, {})))[2], 'admitted');
  assert.equal((await ends(again(both, { newSchema: true })))[2], 'provider-in-use');
});

test('I9: after a boot the provider starts first, and a held one keeps its dependent down only briefly', async () => {
  const starts = async (holds: Scenario['holds']) => {
    const simulation = new Simulation({
      ...depending('bootstrap', { db: 10, app: 200 }),
      reboots: [{ atMs: 900 }],
      holds,
    });
    assert.deepEqual((await simulation.run()).violations, []);
    const { ledger, activations } = simulation.world;
    const later = ledger.entries.slice(ledger.entries.findIndex(({ kind }) => kind === 'reboot'));
    return later.flatMap((one) =>
      one.kind === 'started' || one.kind === 'ready' ? `${activations.get(one.activation)?.target} ${one.kind}` : [],
    );
  };
  assert.deepEqual(await starts([]), ['db started', 'db ready', 'app started', 'app ready']);
  const held = await starts([{ target: 'db', fromMs: 800, untilMs: 9_000, unreadable: false }]);
  assert.deepEqual(held, ['app started', 'app ready', 'db started', 'db ready']);
});
