import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { BatchOrder } from '@idunn/authority';
import { seen } from '@idunn/kernel';
import { depending } from './dependency-scenarios.ts';
import { migrating } from './mutants/migrations.ts';
import { BY_HAND, READS, staged, TWO_STAGES, WINDOW_MS } from './rollout-scenarios.ts';
import type { Scenario } from './scenario.ts';
import type { Broken } from './simulation.ts';
import { BEGIN_MS, type Intervention, killIncumbent, orders, script, span, target } from './testing/rollout-script.ts';
import { candidateOf } from './world/find-process.ts';

const BY = { actor: 'ada', tenant: 'local' };
const byHand = (more: Partial<Scenario>, shape = {}): Scenario => staged(more, { rollout: BY_HAND, ...shape });

for (const kind of ['down', 'remove'] as const) {
  test(`${kind} does not wait behind a paused rollout, nor behind the next one in the queue`, async () => {
    const scenario = byHand(orders(['pause', 1_000], [kind, 2_000]), READS);
    const deploys = [...scenario.deploys, { target, atMs: 1_500, behaviour: 'good', revision: 3 } as const];
    const { results, shares, since, incidents, world } = await script({ ...scenario, deploys });
    assert.deepEqual([shares, incidents, world.route(target)?.members ?? []], [[25, 0], [], []]);
    assert.ok(since(0) < 2_100);
    for (const result of results.slice(1))
      assert.match(result?.refusal?.reason ?? '', new RegExp(`ops asked for ${kind}`));
  });
}

test('down does not wait behind a migration that waits for its advance', async () => {
  const { shapes, ...base } = migrating({});
  const app = { stores: 1, routed: true, ...shapes[target], ...READS, rollout: TWO_STAGES };
  const { end, world } = await script({ ...base, shapes: { app }, ...orders(['down', 8_000]) });
  assert.deepEqual([end, world.ledger.of('migration')], ['cancelled-by-operator', []]);
});

test('an operator’s promotion outlasts a reboot before its handover', async () => {
  const isPromotion = (value: unknown) => (value as { staging?: string } | null)?.staging === 'promoting';
  let reboot: (() => void) | null = null;
  const ports: Broken['ports'] = (given) => {
    const commit: typeof given.store.commit = async (batch) => {
      const result = await given.store.commit(batch);
      const now = batch.mutations.some(({ next }) => isPromotion(next)) ? reboot : null;
      if (now !== null) reboot = null;
      now?.();
      return result;
    };
    return { ...given, store: { ...given.store, commit } };
  };
  const arm: Intervention = (simulation) => (reboot = () => simulation.reboot());
  const { end, trail } = await script(byHand(orders(['advance-all', 1_000])), { 900: arm }, { ports });
  assert.deepEqual([reboot, end, trail], [null, 'admitted', '1 advanced']);
});

test('I9: a long rollout keeps a spare for every restart of the incumbent', async () => {
  const spares: unknown[] = [];
  const look: Intervention = ({ world }) => {
    const written = world.ledger.of('durable').flatMap(({ mutations }) => mutations);
    const last = written.findLast(({ key }) => key.kind === 'continuity')?.next as { spare: unknown } | undefined;
    spares.push(last?.spare ?? null);
  };
  const { end } = await script(byHand(orders(['advance-all', 5_000])), { 1000: killIncumbent, 4000: look });
  assert.equal(end, 'admitted');
  assert.notEqual(spares[0], null);
});

test('a candidate whose presence goes stale loses its share, and the incident outlasts the daemon', async () => {
  const open: unknown[] = [];
  let stale: string | null = null;
  const ports: Broken['ports'] = (given) => ({
    ...given,
    observerFor: (name) => {
      const observer = given.observerFor(name);
      const read: typeof observer.read = (key) => {
        const correlation = observer.read(key);
        if (correlation.kind !== 'seen' || correlation.value.activation !== stale || correlation.value.present === null)
          return correlation;
        return seen({ ...correlation.value, present: { ...correlation.value.present, fresh: false } });
      };
      return { ...observer, read };
    },
  });
  const look: Intervention = ({ engine }) => open.push(engine?.incidents().map(({ code }) => code));
  const actions: Record<number, Intervention> = {
    1000: ({ world }) => (stale = candidateOf(world, target)?.activation.activation ?? null),
    5000: look,
    6000: (simulation) => simulation.crash('test'),
    15000: look,
    16000: () => (stale = null),
  };
  const { end, shares } = await script(staged(), actions, { ports });
  assert.deepEqual([end, shares], ['admitted', [25, 0, 25, 50, 0]]);
  assert.deepEqual(open, [['rollout-stalled'], ['rollout-stalled']]);
});

test('a hold stops no stage; over a dead incumbent the rollout pauses until an operator resumes it', async () => {
  const holds = [span(500, 9_000)];
  assert.ok((await script(staged({ holds }))).since(0) < 9_000);
  const { end, trail, world } = await script(staged({ holds, ...orders(['resume', 12_000]) }, READS), {
    1000: killIncumbent,
  });
  assert.deepEqual([end, world.ledger.of('told-restored').length], ['admitted', 1]);
  assert.match(trail ?? '', /1 paused, 1 resumed, 1 pass, 2 pass$/);
});

test('I9: neither a freeze nor a pause of the rollout keeps the incumbent down', async () => {
  const scenario = staged({ freezes: [span(800, 20_000)], ...orders(['pause', 600], ['resume', 21_000]) }, READS);
  const { end, world } = await script(scenario, { 1000: killIncumbent, 3000: killIncumbent });
  const restored = world.ledger.of('told-restored').filter(({ atMs }) => atMs < BEGIN_MS + 20_000);
  assert.deepEqual([end, restored.length], ['admitted', 2]);
});

test('expire ends a stage like an abort', async () => {
  const { end, shares, incidents } = await script(staged(orders(['expire', 1_000])));
  assert.deepEqual([end, shares, incidents], ['expired-by-operator', [25, 0], []]);
});

test('a provider that is down holds the stages, and the wait names it', async () => {
  const base = depending('required', { db: 5, app: 300 }, { stores: 0, routed: true, rollout: TWO_STAGES });
  const again = (name: string, atMs: number) => ({ target: name, atMs, behaviour: 'good', revision: 2 }) as const;
  const { results, since, waits } = await script({
    ...base,
    deploys: [...base.deploys, again('app', 1_000), again('db', 9_000)],
    orders: [{ kind: 'down', target: 'db', atMs: 2_000 }],
  });
  assert.equal(results[2]?.outcome, 'admitted');
  assert.ok(since(25) < 2_000 && since(50) > 9_000);
  assert.ok(waits.some(({ what }) => what.endsWith('db is down')));
});

for (const [latenessMs, outcome] of [
  [10 * WINDOW_MS, 'admitted'],
  [WINDOW_MS / 2, 'cancelled'],
] as const) {
  test(`a scheduled batch with ${latenessMs} ms for the stages: ${outcome}`, async () => {
    const scenario = staged();
    let id = '';
    const submit: Intervention = async ({ engine, time }) => {
      const order: BatchOrder = {
        title: 'up app',
        parallel: 1,
        reused: [],
        schedule: { dueMs: time.clock.wallMs() + 100, timeZone: 'UTC', latenessMs },
        entries: [{ target, after: [], neededBy: [], request: { kind: 'up', ref: 'good/2' } }],
      };
      const taken = await engine?.batches.submit({ ...BY, operationId: 'all', request: null }, order);
      id = taken?.ok === true ? taken.value.id : '';
    };
    const { simulation, shares } = await script(
      { ...scenario, deploys: scenario.deploys.slice(0, 1) },
      { 300: submit },
    );
    const read = await simulation.ask((engine) => engine.batches.read(id));
    assert.deepEqual([read?.batch.entries[0]?.end?.outcome, shares[0]], [outcome, 25]);
  });
}

test('a daemon that is away for longer than the share lasts repeats the stage', async () => {
  let isAway = false;
  const away: Intervention = (simulation) => {
    isAway = true;
    simulation.time.after(40_000, () => (isAway = false));
    simulation.crash('for long');
  };
  const ports: Broken['ports'] = (given) => {
    const list: typeof given.store.list = async (...asked) => {
      if (isAway) await new Promise<void>((resolve) => void given.timers.after(40_000, resolve));
      return given.store.list(...asked);
    };
    return { ...given, store: { ...given.store, list } };
  };
  const { end, shares, since } = await script(staged(), { 2000: away }, { ports });
  assert.deepEqual([end, shares], ['admitted', [25, 0, 25, 50, 0]]);
  assert.ok(since(50) >= 42_000 + WINDOW_MS);
});

test('a store that often answers unknown repeats no stage and skips none', async () => {
  for (const seed of [1, 2, 3]) {
    const { end, shares, trail } = await script(staged({ seed, uncertainChance: 0.3 }, READS));
    assert.deepEqual([end, shares], ['admitted', [25, 50, 0]]);
    assert.match(trail ?? '', /^(1 void, )*1 pass, (2 void, )*2 pass$/);
  }
});

for (const [name, takenAtMs, atMs, outcome] of [
  ['before the rollout are put back in a stage', 180, 1_000, 'admitted'],
  ['the first stage are put back in the second', 1_000, 3_000, 'admitted'],
  ['a stage are put back after the promotion', 1_000, 6_000, 'aborted'],
] as const) {
  test(`the records of ${name}: one writer, and no share is left`, async () => {
    const { results, world } = await script(staged({ restored: { takenAtMs, atMs } }, READS));
    assert.deepEqual([results[1]?.outcome, world.route(target)?.members.length], [outcome, 1]);
  });
}
