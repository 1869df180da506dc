import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { Steering } from '@idunn/authority';
import { migrating } from './mutants/migrations.ts';
import { BY_HAND, CANDIDATE, READS, staged, TWO_STAGES, WINDOW_MS } from './rollout-scenarios.ts';
import type { Scenario } from './scenario.ts';
import { type Broken, Simulation } from './simulation.ts';
import {
  BEGIN_MS,
  type Intervention,
  killCandidate,
  killIncumbent,
  orders,
  script,
  span,
  target,
} from './testing/rollout-script.ts';

for (const [name, shape] of [
  ['clients', {}],
  ['an attended program', { attended: true }],
  ['reads', READS],
] as const) {
  test(`a share of ${name}: each stage passes, and the very process that was judged is admitted`, async () => {
    const { end, trail, shares, since, view, world, results } = await script(staged({}, shape));
    assert.deepEqual([end, trail, shares, view?.state], ['admitted', '1 pass, 2 pass', [25, 50, 0], 'promoted']);
    assert.ok(since(50) - since(25) >= WINDOW_MS);
    assert.equal(world.route(target)?.members[0]?.activation, view?.candidate.activation);
    assert.ok((results[1]?.ownMs ?? Number.NaN) < 500, 'the stages are not Idunn’s own time');
  });
}

test('bad news counts at once, and its incident stays until the next command', async () => {
  const { end, trail, since, incidents, view } = await script(
    staged({ answering: { [CANDIDATE]: { errorRate: 0.5 } }, ...orders(['restart', 5_000]) }),
  );
  assert.deepEqual([end, trail, view?.state], ['rollout-broken', '1 broken', 'aborted']);
  assert.ok(since(0) - since(25) < 600);
  assert.deepEqual(incidents, ['+rollout-aborted', '-rollout-aborted']);
});

test('requests that never answer break the rule once the window has drained', async () => {
  const { end, since } = await script(staged({ answering: { [CANDIDATE]: { hangRate: 0.2 } } }));
  assert.equal(end, 'rollout-broken');
  assert.ok(since(0) - since(25) >= WINDOW_MS + TWO_STAGES.settleMs);
});

test('a pause keeps the share and moves nothing, and bad news still ends it', async () => {
  const resumed = await script(
    staged(orders(['pause', 1_000], ['pause', 2_000], ['resume', 9_000], ['resume', 9_500])),
  );
  assert.deepEqual([resumed.trail, resumed.shares], ['1 paused, 1 resumed, 1 pass, 2 pass', [25, 50, 0]]);
  assert.deepEqual(resumed.refused, [null, null, null, 'rollout-cannot-steer']);
  assert.ok(resumed.since(50) >= 9_000 + WINDOW_MS);
  const spoil: Intervention = ({ world }) => world.traffic.answering.set(CANDIDATE, { errorRate: 0.5 });
  assert.equal((await script(staged(orders(['pause', 1_000])), { 6000: spoil })).trail, '1 paused, 1 broken');
});

test('by hand: only an operator moves a stage, the record names them, and waiting writes nothing', async () => {
  const scenario = staged(orders(['advance', 100], ['advance', 60_000], ['advance', 61_000]), { rollout: BY_HAND });
  const { end, shares, view, world, refused } = await script(scenario);
  assert.deepEqual([end, shares, refused], ['admitted', [25, 50, 0], ['no-rollout', null, null]]);
  assert.deepEqual(
    view?.decisions.map(({ verdict, by, operation }) => `${verdict} ${by} ${operation}`),
    ['advanced ops order-1', 'advanced ops order-2'],
  );
  const writes = world.ledger.of('durable').map(({ atMs }) => atMs - BEGIN_MS);
  assert.equal(writes.filter((atMs) => atMs > 1_000 && atMs < 60_000).length, 0);
});

test('a rollout command is accepted once, and only at the revision that it names', async () => {
  const answers: unknown[] = [];
  const ask: Intervention = async ({ engine }) => {
    const { rollouts } = engine ?? assert.fail('no engine');
    const { revision } = (await rollouts.view(target)) ?? assert.fail('no rollout');
    const word: Steering = { target, verb: 'advance', revision, operationId: 'x-1', actor: 'ada', tenant: 'local' };
    for (const asked of [word, word, { ...word, verb: 'abort' as const }, { ...word, operationId: 'x-2' }]) {
      const taken = await rollouts.steer(asked);
      answers.push(taken.ok ? taken.value.repeated : taken.refusal.code);
    }
  };
  assert.equal((await script(staged(), { 1000: ask })).trail, '1 advanced, 2 pass');
  assert.deepEqual(answers, [false, true, 'operation-conflict', 'state-changed']);
});

test('an abort ends the share first, and lets the open requests of the candidate finish', async () => {
  const slow = { answering: { [CANDIDATE]: { takesMs: 150 } }, ...orders(['abort', 1_000]) };
  const { end, world, incidents } = await script(staged(slow, { rollout: BY_HAND }));
  assert.deepEqual([end, incidents], ['cancelled-by-operator', []]);
  const own = world.traffic.requests.filter(({ side }) => side === 'candidate');
  assert.deepEqual([...new Set(own.map(({ end }) => end?.as))], ['good']);
  assert.ok(own.some(({ end }) => (end?.atMs ?? 0) > BEGIN_MS + 1_100));
});

test('too few requests never pass: after 24 windows the rollout pauses with an incident', async () => {
  const rollout = { ...TWO_STAGES, stages: [{ share: 25, windowMs: 100 }] };
  const { trail, incidents, end } = await script(staged(orders(['advance', 10_000]), { rollout }));
  assert.equal(trail, `${'1 too-few, '.repeat(24)}1 advanced`);
  assert.deepEqual([end, incidents], ['admitted', ['+rollout-stalled', '-rollout-stalled']]);
});

test('the candidate exits: the deployment is aborted', async () => {
  const { end, shares, incidents } = await script(staged(), { 1000: killCandidate });
  assert.deepEqual([end, shares, incidents], ['candidate-exited', [25, 0], ['+rollout-aborted']]);
});

for (const [name, shape] of [
  ['without state', {}],
  ['with its lease', READS],
] as const) {
  test(`the incumbent exits: it is restarted ${name}, the share stays, and the window is void`, async () => {
    const { end, trail, shares, since, world } = await script(staged({}, shape), { 1500: killIncumbent });
    assert.deepEqual([end, shares, world.ledger.of('told-restored').length], ['admitted', [25, 50, 0], 1]);
    assert.match(trail ?? '', /^(1 void, )+1 pass, 2 pass$/);
    assert.ok(since(50) >= 1_500 + WINDOW_MS);
  });
}

test('the incumbent’s restart has to wait: the rollout pauses, and advance --all promotes without it', async () => {
  const actions = { 1000: killIncumbent, 1800: killIncumbent };
  const scenario = staged(orders(['advance-all', 4_000]), { backoff: { immediateRestarts: 1 } });
  const { end, trail, incidents, shares } = await script(scenario, actions);
  assert.deepEqual([end, shares], ['admitted', [25, 0]]);
  assert.match(trail ?? '', /1 paused, 1 advanced$/);
  assert.ok(incidents.includes('+rollout-stalled') && incidents.includes('-rollout-stalled'));
});

const STOPS: readonly (readonly [string, Partial<Scenario>, Record<number, Intervention>])[] = [
  ['the daemon', {}, { 2000: (simulation) => simulation.crash('test') }],
  ['the router', { proxyRestarts: [{ atMs: 2_000 }] }, {}],
  ['the machine', { reboots: [{ atMs: 2_000 }] }, {}],
];
for (const [who, more, actions] of STOPS) {
  test(`${who} restarts late in a window: the same stage begins again`, async () => {
    const { end, trail, since, view, world } = await script(staged(more), actions);
    assert.equal(end, 'admitted');
    assert.match(trail ?? '', /^(1 void, )*1 pass, 2 pass$/);
    assert.ok(since(50) >= 2_000 + WINDOW_MS);
    assert.equal(world.route(target)?.members[0]?.activation, view?.candidate.activation);
  });
}

const HOLDS: readonly (readonly [Partial<Scenario>, RegExp])[] = [
  [{ freezes: [span(1_000, 9_000)] }, /the freeze of ops/],
  [{ freezes: [{ ...span(1_000, 9_000), unreadable: true }] }, /a freeze that cannot be read/],
  [{ observerDown: [span(1_000, 9_000)] }, /observer/],
  [{ unreadable: [{ what: 'policy', ...span(1_000, 9_000) }] }, /a policy that can be read/],
];
for (const [more, why] of HOLDS) {
  test(`${why.source}: the share stays, the clock stops, and an advance waits`, async () => {
    const { trail, shares, since, waits } = await script(staged(more));
    assert.deepEqual([trail, shares], ['1 pass, 2 pass', [25, 50, 0]]);
    assert.ok(since(50) > 9_500 && since(50) < 9_000 + WINDOW_MS, `${since(50)}`);
    assert.ok(waits.some(({ what }) => why.test(what)));
    assert.ok((await script(staged({ ...more, ...orders(['advance', 2_000]) }))).since(50) >= 9_000);
  });
}

test('a policy that cannot be read gives no first share', async () => {
  const { end, shares } = await script(staged({ unreadable: [{ what: 'policy', ...span(150, 9_000) }] }));
  assert.deepEqual([end, shares], ['phase-deadline', []]);
});

test('a command queues behind the rollout and names its abort; a rollback is refused', async () => {
  const { end, waits, world } = await script(staged(orders(['restart', 1_000], ['rollback', 1_200])));
  assert.equal(end, 'admitted');
  assert.ok(waits.some(({ what, remedy }) => what.includes('is ahead') && remedy.includes('rollout abort app')));
  assert.ok(world.ledger.of('answered').some(({ code }) => code === 'rollback-during-rollout'));
  assert.equal(world.ledger.of('told-admitted').length, 3);
});

test('a first deployment, a rollback, a restart and one over a dead incumbent have no stages', async () => {
  const after = await script(staged(orders(['rollback', 6_000], ['restart', 7_000])));
  assert.deepEqual([after.shares, after.world.ledger.of('told-admitted').length], [[25, 50, 0], 4]);
  const dead = await script(staged({ holds: [span(100, 9_000)] }), { 150: killIncumbent });
  assert.deepEqual([dead.end, dead.shares, dead.view], ['admitted', [], null]);
});

test('a migration gets no share, and is not launched before an operator advances it', async () => {
  const { shapes, ...base } = migrating({});
  const app = { stores: 1, routed: true, ...shapes[target], ...READS, rollout: TWO_STAGES };
  const { end, shares, world, refused } = await script({
    ...base,
    shapes: { app },
    ...orders(['resume', 8_000], ['advance', 9_000]),
  });
  assert.deepEqual([end, shares, refused], ['admitted', [], ['rollout-cannot-steer', null]]);
  assert.ok(world.ledger.of('migration').every(({ atMs }) => atMs >= BEGIN_MS + 9_000));
});

test('a handover that turns back ends the share, and opens an incident', async () => {
  const scenario = staged({}, READS);
  const deploys = scenario.deploys.map((one, index) => (index ? { ...one, behaviour: 'never-active' as const } : one));
  const { results, shares, view, incidents } = await script({ ...scenario, deploys });
  assert.deepEqual(incidents, ['+rollout-aborted']);
  assert.deepEqual([results[1]?.outcome, shares, view?.state], ['rolled-back', [25, 50, 0], 'aborted']);
});

const REVOKED = [
  ['candidate', undefined, 'release-revoked'],
  ['base', 'stop', 'rollout-aborted'],
  ['base', 'replace', 'admitted'],
] as const;
for (const [side, inUse, expected] of REVOKED) {
  test(`the ${side} is revoked${inUse ? ` with --${inUse}` : ''} in a stage: ${expected}`, async () => {
    const simulation = new Simulation(staged({}, { rollout: BY_HAND }));
    const revoke = async (): Promise<void> => {
      const { rollouts, releases } = simulation.engine ?? assert.fail('no engine');
      const { build } = (await rollouts.view(target))?.[side] ?? assert.fail('no rollout');
      await releases.change({ verb: 'revoke', build, inUse, actor: 'ada', tenant: 'local', reason: 'a flaw' });
    };
    simulation.time.after(1_000, () => void revoke());
    const { results, world, faults } = await simulation.run();
    assert.deepEqual([results[1]?.refusal?.code ?? results[1]?.outcome, faults], [expected, []]);
    assert.equal(world.traffic.tally(target), null);
    assert.ok((world.traffic.changes.at(-1)?.atMs ?? 0) < BEGIN_MS + 1_200);
  });
}

test('what cannot be shared is refused before any traffic moves', async () => {
  assert.equal((await script(staged({}, { stores: 1 }))).end, 'rollout-one-writer');
  assert.equal((await script(staged({}, { alone: true }))).end, 'rollout-cannot-overlap');
  const ports: Broken['ports'] = (given) => {
    const { share: _share, ...route } = given.route;
    return { ...given, route };
  };
  assert.equal((await script(staged(), {}, { ports })).end, 'route-cannot-share');
});

test('16 rollouts are kept, and they go with their target', async () => {
  const deploys = Array.from({ length: 19 }, (_, index) => {
    return { target, atMs: 10 + 300 * index, behaviour: 'good', revision: index + 1 } as const;
  });
  const aborts = deploys.slice(1).map(({ atMs }) => ['abort', atMs + 150] as const);
  const { world } = await script(staged({ deploys, ...orders(...aborts, ['remove', 7_000]) }));
  const kept = new Set<string>();
  let most = 0;
  for (const { mutations } of world.ledger.of('durable')) {
    for (const { key, next } of mutations.filter(({ key }) => key.kind === 'rollout')) {
      if (next === null) kept.delete(key.id);
      else kept.add(key.id);
    }
    most = Math.max(most, kept.size);
  }
  assert.deepEqual([most, kept.size], [16, 0]);
});
