import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { ServiceRelations } from '@idunn/authority';
import { ARRIVAL_MS, type HomeScenario } from './home.ts';
import { moving } from './move-scenarios.ts';
import { run } from './run.ts';
import type { Scenario } from './scenario.ts';
import type { TargetShape } from './world/sources.ts';
import type { World } from './world/world.ts';

const UNRELATED = { dependencies: [], after: [], before: [], conflicts: [] };
const NEED = { kind: 'bootstrap', capability: 'events', schema: 'events-v1', provider: 'db' } as const;
const PLAIN: TargetShape = { stores: 0, routed: true };
const DEPENDENT: TargetShape = { ...PLAIN, graph: { ...UNRELATED, dependencies: [NEED] } };
/** The simulated clock begins at 1,000 ms. */
const TAKEN_AT_MS = 1_100;

/** `db` runs on another member, and is Ready from that time on. */
const dbFrom =
  (
    readyMs: number,
    more: Partial<ServiceRelations['releases'][number]['node']> = {},
  ): NonNullable<HomeScenario['others']> =>
  (nowMs) => {
    const capabilities = [{ name: 'events', schema: 'events-v1', compatible: [] }];
    const node = { target: 'db', capabilities, address: null, ...UNRELATED, ...more };
    const whyNotReady = nowMs < readyMs ? 'is not Ready' : null;
    return { db: { releases: [{ node, stage: 'runs' }], commit: null, isDown: false, whyNotReady } };
  };

const failover = (readyMs: number): Scenario => ({
  ...moving(DEPENDENT, [{ atMs: 100, what: 'arrives' }], { others: dbFrom(readyMs) }),
  deploys: [],
});

async function ran(scenario: Scenario): Promise<World> {
  const { violations, world } = await run(scenario);
  assert.deepEqual(violations, [], JSON.stringify(scenario));
  return world;
}

const startedAtMs = ({ ledger }: World): number => ledger.of('started')[0]?.atMs ?? Number.NaN;
const endings = ({ ledger }: World): readonly unknown[] => ledger.of('told-ended').flatMap(({ code }) => code ?? []);

test('a deployment waits for a provider on another member, and fails if that never gets Ready', async () => {
  assert.ok(startedAtMs(await ran(moving(DEPENDENT, [], { others: dbFrom(1_700) }))) >= 1_700);
  for (const others of [dbFrom(Infinity), dbFrom(0, { capabilities: [] })]) {
    assert.deepEqual(endings(await ran(moving(DEPENDENT, [], { others }))), ['dependency-not-ready']);
  }
});

test('a service on another member refuses a release that it conflicts with, or that lacks what it needs', async () => {
  const needsApp = { dependencies: [{ ...NEED, provider: 'app' }] };
  for (const [declared, code] of [
    [{ conflicts: ['app'] }, 'target-conflict'],
    [needsApp, 'provider-in-use'],
  ] as const) {
    const world = await ran(moving(PLAIN, [], { others: dbFrom(0, declared) }));
    assert.deepEqual([endings(world), world.ledger.of('started')], [[code], []]);
  }
});

test('an arrival lets its provider go first', async () => {
  const atMs = startedAtMs(await ran(failover(1_400)));
  assert.ok(atMs >= 1_400 && atMs < TAKEN_AT_MS + ARRIVAL_MS / 4, `${atMs}`);
});

test('I9: a service arrives without a provider that never comes, through a death at every point', async () => {
  const { points } = await run(failover(Infinity));
  for (let crashAt = 1; crashAt <= points; crashAt += 1) {
    const world = await ran({ ...failover(Infinity), crashAt });
    assert.deepEqual([crashAt, world.ledger.of('move').at(-1)?.step], [crashAt, 'arrived']);
    assert.ok(startedAtMs(world) >= TAKEN_AT_MS + ARRIVAL_MS / 4);
  }
});
