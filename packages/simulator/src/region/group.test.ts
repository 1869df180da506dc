import assert from 'node:assert/strict';
import { test } from 'node:test';
import { runRegion } from './run.ts';
import { at, plain, type RegionScenario } from './scenario.ts';

/** Kills a daemon before and after each of these calls. Every invariant must hold. */
async function withCrashes(calls: readonly string[], minutes: number, scenario: Partial<RegionScenario>) {
  const points = calls.flatMap((call) => [`before ${call}`, `after ${call}`]);
  const strikes = points.map((point) => ({ point, what: 'kill-daemon', forMs: 500 }) as const);
  const faultsEndMs = minutes * 60_000;
  const report = await runRegion(plain({ members: 3, hasDriver: true, strikes, faultsEndMs, ...scenario }));
  assert.deepEqual(report.violations, []);
  for (const point of points) assert.ok(report.points.includes(point), point);
  const { machines, store } = report.world;
  const members = machines.map(({ name, isOn }) => `${isOn ? 'on' : 'off'} ${store.memberOf(name)?.wanted ?? '-'}`);
  return { ...report, members, keys: [...store.objects.keys()] };
}

test('a region without a spare machine grows by exactly one', async () => {
  const { members } = await withCrashes(['survey', 'grow'], 5, { group: { launched: 1, least: 2 } });
  assert.deepEqual(members, ['on active', 'on active', 'off -']);
});

test('a spare machine is drained, terminated and forgotten, and no record of it stays', async () => {
  const removals = ['beats/m3', 'members/m3', 'ended/m3/boot-m3-1'].map((key) => `remove ${key}`);
  const { members, failovers, keys } = await withCrashes(['put members/m3', 'shrink', ...removals], 90, {
    group: { launched: 3, least: 2 },
    services: { shop: [1], wiki: [2], forum: [3] },
    // Skips most of the hour for which the records are kept.
    timeline: [1, 2].map((on) => at(28 * 60_000, 'pause', on, 50 * 60_000)),
  });
  assert.deepEqual([members, failovers], [['on active', 'on active', 'off -'], 0]);
  assert.doesNotMatch(keys.join(), /m3/);
});

for (const [what, title, first, lost] of [
  ['terminate', 'the service of a terminated machine comes back, and the machine leaves', 'off left', 1],
  ['retire', 'a machine that the group is about to terminate is drained in time', 'off left', 0],
  ['detach', 'a machine outside the group is drained, and not terminated', 'on draining', 0],
] as const) {
  test(title, async () => {
    const group = { launched: 2, least: 2, events: [{ atMs: 20_000, what, machine: 'm1' }] };
    const { members, losses, world } = await withCrashes(['put members/m1'], 5, { group });
    assert.deepEqual([members, losses], [[first, 'on active', 'on active'], lost]);
    assert.notEqual(world.store.claims.get('shop')?.home?.member, 'm1');
  });
}

test('a machine that was replaced while on standby stays, and the region gives another one back', async () => {
  const group = { launched: 2, least: 2, events: [{ atMs: 20_000, what: 'standby', machine: 'm1' }] } as const;
  const { members, losses } = await withCrashes(['put standbys', 'put members/m1', 'shrink'], 18, { group });
  assert.deepEqual([members, losses], [['on active', 'on active', 'off left'], 0]);
});

test('a machine that was drained as a spare one stays, if it is put on standby and brought back', async () => {
  const group = { launched: 3, least: 2, events: [{ atMs: 630_000, what: 'standby', machine: 'm3' }] } as const;
  const { members } = await withCrashes(['put members/m3'], 28, { group });
  assert.deepEqual(members, ['on active', 'off left', 'on active']);
});

test('if every machine has been on standby, the one that decides can give itself back', async () => {
  const events = ['m3', 'm2', 'm1'].map(
    (machine, turn) => ({ atMs: 20_000 + turn * 240_000, what: 'standby', machine }) as const,
  );
  const group = { launched: 3, least: 2, events };
  const { members } = await withCrashes([], 30, { group, services: { shop: [1], wiki: [2] } });
  assert.deepEqual(members, ['off left', 'on active', 'on active']);
});

test('a machine on standby is drained, and takes services again when it is back', async () => {
  const group = { launched: 3, least: 3, events: [{ atMs: 20_000, what: 'standby', machine: 'm1' }] } as const;
  const timeline = [2, 3].map((on) => at(240_000, 'drain', on, 30_000));
  const { members, world } = await withCrashes(['put members/m1'], 5, { group, timeline });
  assert.deepEqual(members, ['on active', 'on active', 'on active']);
  assert.ok(world.ledger.facts.some((fact) => fact.kind === 'arrived' && fact.run.member === 'm1'));
});
