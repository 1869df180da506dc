import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { EnginePorts } from '@idunn/authority';
import { refusal, refused } from '@idunn/kernel';
import { BY_HAND, CANDIDATE, staged } from './rollout-scenarios.ts';
import type { Scenario } from './scenario.ts';
import { sweep } from './sweep.ts';
import { type Intervention, orders, script, span, target } from './testing/rollout-script.ts';
import { STRIDE } from './testing/stride.ts';
import type { TargetShape } from './world/sources.ts';

const FIRST = { target, atMs: 10, behaviour: 'good', revision: 1 } as const;

/** A service without a policy, whose second deployment asks for a split of 20 %. */
const split = (more: Partial<Scenario>, shape: Partial<TargetShape> = {}): Scenario =>
  staged({
    shapes: { app: { stores: 0, routed: true, ...shape } },
    deploys: [FIRST, { ...FIRST, atMs: 200, revision: 2, split: 20 }],
    ...more,
  });

const changeAndEnd = (atMs: number, kind: 'advance' | 'abort'): Pick<Scenario, 'orders'> => ({
  orders: [
    { kind: 'advance', target, atMs, split: 70 },
    { kind, target, atMs: 2 * atMs },
  ],
});

test('I14: a split keeps its share whatever the answers are, until an operator changes and ends it', async () => {
  const answering = { [CANDIDATE]: { errorRate: 0.5 } };
  const promoted = await script(split({ ...changeAndEnd(3_000, 'advance'), answering }));
  assert.deepEqual([promoted.end, promoted.shares, promoted.view?.isSplit], ['admitted', [20, 70, 0], true]);
  const aborted = await script(split(changeAndEnd(1_000, 'abort')));
  assert.deepEqual([aborted.end, aborted.shares], ['cancelled-by-operator', [20, 70, 0]]);
});

test('a rollout in stages becomes a split, and no window moves it on', async () => {
  const { end, shares, since } = await script(
    staged({
      orders: [
        { kind: 'advance', target, atMs: 1_000, split: 30 },
        { kind: 'advance', target, atMs: 20_000 },
      ],
    }),
  );
  assert.deepEqual([end, shares], ['admitted', [25, 30, 0]]);
  assert.ok(since(0) >= 20_000);
});

/** The proxy takes no order in this time, which is longer than a share's term. */
const deaf = (isDeaf: () => boolean) => (ports: EnginePorts) => ({
  ...ports,
  route: {
    ...ports.route,
    share: async (...order: Parameters<NonNullable<EnginePorts['route']['share']>>) =>
      (isDeaf() ? null : await ports.route.share?.(...order)) ?? refused(refusal('router-unreachable', 'No answer.')),
  },
});

test('a split stands without renewals and over a restart of the proxy, where a stage lapses', async () => {
  const shareAfter = async (scenario: Scenario) => {
    let [isDeaf, percent] = [false, -1];
    const look: Intervention = ({ world }) => {
      [isDeaf, percent] = [false, world.traffic.tally(target)?.percent ?? 0];
    };
    await script(scenario, { 1000: () => (isDeaf = true), 50000: look }, { ports: deaf(() => isDeaf) });
    return percent;
  };
  const end = orders(['abort', 55_000]);
  assert.equal(await shareAfter(split({ ...end, proxyRestarts: [{ atMs: 5_000 }] })), 20);
  assert.equal(await shareAfter(staged(end, { rollout: BY_HAND })), 0);
});

test('I3: an aborted split does not end before the proxy has given up its share', async () => {
  let isDeaf = false;
  const actions = { 1000: () => (isDeaf = true), 50000: () => (isDeaf = false) };
  const { end, since } = await script(split(orders(['abort', 2_000])), actions, { ports: deaf(() => isDeaf) });
  assert.equal(end, 'cancelled-by-operator');
  assert.ok(since(0) >= 50_000);
});

test('a daemon that starts under a freeze shows the split that the proxy has kept', async () => {
  let shown: number | undefined;
  const look: Intervention = async ({ engine }) => {
    shown = (await engine?.rollouts.view(target))?.share;
  };
  const scenario = split({ freezes: [span(1_000, 9_000)], ...orders(['abort', 10_000]) });
  const { shares } = await script(scenario, { 2000: (simulation) => simulation.crash('test'), 8000: look });
  assert.deepEqual([shown, shares], [20, [20, 0]]);
});

test('after a reboot the split is put up again, and the exit of its candidate ends it', async () => {
  const kill: Intervention = ({ world }) => {
    const candidate = world.traffic.changes.at(-1)?.order?.candidate.activation;
    world.end(world.processes.get(candidate ?? '') ?? assert.fail('no candidate'), false);
  };
  const { end, shares } = await script(split({ reboots: [{ atMs: 2_000 }] }), { 9000: kill });
  assert.deepEqual([end, shares], ['candidate-exited', [20, 0, 20, 0]]);
});

test('I1: a service with one writer, and one without a live version, are refused before anything starts', async () => {
  const oneWriter = await script(split({}, { stores: 1 }));
  assert.deepEqual([oneWriter.end, oneWriter.world.processes.size], ['rollout-one-writer', 1]);
  assert.match(oneWriter.results[1]?.refusal?.remedy ?? '', /without --split/);
  const first = await script(split({ deploys: [{ ...FIRST, split: 20 }] }));
  assert.deepEqual([first.results[0]?.refusal?.code, first.world.processes.size], ['rollout-unsupported', 0]);
});

for (const kind of ['advance', 'abort'] as const) {
  test(`I6: a split that is changed and ends by ${kind} breaks no promise, wherever the engine dies`, async () => {
    assert.deepEqual((await sweep(split(changeAndEnd(1_500, kind)), {}, STRIDE)).failing, []);
  });
}
