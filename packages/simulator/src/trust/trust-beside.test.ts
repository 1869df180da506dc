// A lapse under `lapsed = "stop"` beside a deployment, and beside replicas that run different builds.
import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { EnginePorts } from '@idunn/authority';
import { ok, pause, refusal, refused, seen } from '@idunn/kernel';
import { Scaling } from '../scaling.ts';
import { ALONE } from '../scenario.ts';
import { running } from '../testing/revocations.ts';
import { STRIDE } from '../testing/stride.ts';
import { commitOf, digestOf, type TargetShape } from '../world/sources.ts';

/** A target whose policy trusts every build until `distrust`. Emptying its route takes `emptyMs`. */
function underPolicy(shape: Partial<TargetShape>, emptyMs = 0) {
  let commits: readonly string[] = [];
  let tell = (): void => undefined;
  const ports = (all: EnginePorts): EnginePorts => ({
    ...all,
    policies: {
      read: async () => seen({ name: 'app', digest: digestOf(commits.join()), trust: { lapsed: 'stop' } }),
      subscribe(listener) {
        tell = () => listener(['app']);
        return () => undefined;
      },
    },
    trust: {
      judge: async (_, { source }) =>
        commits.includes(source.commit) ? refused(refusal('source-untrusted', 'No.')) : ok({}),
    },
    route: {
      ...all.route,
      async stage(...[target, route, members, ...more]: Parameters<EnginePorts['route']['stage']>) {
        if (members.length === 0) await pause(all.timers, emptyMs);
        return all.route.stage(target, route, members, ...more);
      },
    },
  });
  const distrust = (...refs: readonly string[]): void => {
    commits = refs.map((ref) => commitOf('app', ref));
    tell();
  };
  return { fleet: new Scaling({}, { ports }, shape), distrust };
}

test('a deployment outlasts a lapsed incumbent that is slow to leave', async () => {
  for (const shape of [{ stores: 1 }, ALONE]) {
    const { fleet, distrust } = underPolicy(shape, 5_000);
    await fleet.resultOf(await fleet.give({ kind: 'up', ref: 'good/1' }));
    distrust('good/1');
    await fleet.simulation.pass(1_100);
    const { outcome, refusal: why } = await fleet.resultOf(await fleet.give({ kind: 'up', ref: 'good/2' }));
    await fleet.simulation.pass(10_000);
    assert.deepEqual([why?.code ?? outcome, running(fleet.simulation)], ['admitted', ['good/2']]);
  }
});

test('replicas that run different builds are each stopped when theirs lapses', async () => {
  for (const [lapsed, left] of [
    [['good/1'], ['good/2', 'good/2']],
    [['good/2'], []],
    [['good/1', 'good/2'], []],
  ] as const) {
    const { fleet, distrust } = underPolicy({ replicas: 3 });
    const { simulation } = fleet;
    await fleet.resultOf(await fleet.give({ kind: 'up', ref: 'good/1' }));
    const stop = simulation.engine?.subscribe((event) => {
      if (event.event === 'outcome' && event.replica === 2) simulation.world.mute = 'exits-at-start';
    });
    await fleet.resultOf(await fleet.give({ kind: 'up', ref: 'good/2' }));
    stop?.();
    simulation.world.mute = null;
    await simulation.pass(1_000);
    assert.deepEqual(running(simulation), ['good/1', 'good/2', 'good/2']);
    distrust(...lapsed);
    await simulation.pass(10_000);
    assert.deepEqual([lapsed, running(simulation), simulation.faults], [lapsed, left, []]);
    distrust();
    await fleet.resultOf(await fleet.give({ kind: 'up', ref: 'good/1' }));
    await simulation.pass(3_000);
    assert.deepEqual([lapsed, running(simulation)], [lapsed, ['good/1', 'good/1', 'good/1']]);
  }
});

test('the replicas of a deployment all serve, whenever their old build lapses', async () => {
  for (let afterMs = 500; afterMs < 1_050; afterMs += 25 * STRIDE) {
    const { fleet, distrust } = underPolicy({ replicas: 3 });
    const { simulation } = fleet;
    await fleet.resultOf(await fleet.give({ kind: 'up', ref: 'good/1' }));
    distrust('good/1');
    await simulation.pass(afterMs);
    const { outcome } = await fleet.resultOf(await fleet.give({ kind: 'up', ref: 'good/2' }));
    await simulation.pass(3_000);
    const expected = [afterMs, 'admitted', ['good/2', 'good/2', 'good/2'], []];
    assert.deepEqual([afterMs, outcome, running(simulation), simulation.faults], expected);
  }
});

test('an up of the lapsed build, trusted again while it is taken off, brings it back', async () => {
  for (const emptyMs of [500, 130_000]) {
    const { fleet, distrust } = underPolicy({ stores: 1 }, emptyMs);
    await fleet.resultOf(await fleet.give({ kind: 'up', ref: 'good/1' }));
    distrust('good/1');
    await fleet.simulation.pass(1_100);
    distrust();
    const { outcome, refusal: why } = await fleet.resultOf(await fleet.give({ kind: 'up', ref: 'good/1' }));
    await fleet.simulation.pass(20_000);
    assert.deepEqual([why?.code ?? outcome, running(fleet.simulation)], ['admitted', ['good/1']]);
  }
});
