import assert from 'node:assert/strict';
import { test } from 'node:test';
import { decide, type EnginePorts, type PolicyPort } from '@idunn/authority';
import { absent, seen } from '@idunn/kernel';
import type { NamedPolicy } from '@idunn/release';
import { ALONE, diesOnce, GATED, type Scenario, twoDeploys } from '../scenario.ts';
import type { Broken } from '../simulation.ts';
import { pointsTried } from '../sweep.ts';
import { STRIDE } from '../testing/stride.ts';
import { type Edit, runTrust } from './testing/trust-run.ts';

const ROWS = { stores: 1, routed: true };
const KILLED = diesOnce('good', ROWS);
const SERVING: Scenario = { ...KILLED, kills: [] };
const lapse = (lapsed: 'keep' | 'stop', atMs: number, ...distrusts: string[]): Edit => ({ atMs, lapsed, distrusts });
const later = (scenario: Scenario, atMs: number, revision: number): Scenario => ({
  ...scenario,
  deploys: [...scenario.deploys, { target: 'app', atMs, behaviour: 'good', revision }],
});

async function ends(scenario: Scenario, ...edits: Edit[]) {
  const { broken, living, incidents, results } = await runTrust(scenario, edits);
  assert.deepEqual(broken, []);
  return { living, incidents, last: results.at(-1)?.refusal?.code ?? results.at(-1)?.outcome };
}

test('I9: a lapsed build that is kept is restarted, and has an incident until the policy is mended', async () => {
  const lapsed = lapse('keep', 600, 'good/1');
  assert.deepEqual(await ends(KILLED, lapsed), { living: ['good/1'], incidents: ['trust-lapsed'], last: 'admitted' });
  assert.deepEqual((await ends(KILLED, lapsed, lapse('keep', 5_000))).incidents, []);
  assert.deepEqual((await ends(later(KILLED, 5_000, 2), lapsed)).incidents, []);
});

test('I10: what cannot be read grants nothing and stops nothing', async () => {
  for (const [unreadable, code] of [['policy', 'policy-unreadable'] as const, ['root', 'trust-unjudged'] as const]) {
    const ended = await ends(later(KILLED, 2_000, 2), { atMs: 600, unreadable });
    assert.deepEqual(ended, { living: ['good/1'], incidents: [code], last: code });
  }
});

test('a lapsed build that must stop stays down, wherever the daemon dies', async () => {
  for (const scenario of [SERVING, { ...KILLED, reboots: [{ atMs: 2_000 }] }]) {
    const edits = [lapse('stop', 900, 'good/1')];
    const [deployed, calm] = [await runTrust(SERVING, []), await runTrust(scenario, edits)];
    assert.ok(calm.points - deployed.points > 8);
    for (const crashAt of pointsTried(deployed.points - 6, calm.points, STRIDE)) {
      const { broken, living, incidents } = await runTrust({ ...scenario, crashAt }, edits);
      assert.deepEqual([crashAt, broken, living, incidents], [crashAt, [], [], ['trust-lapsed']]);
    }
  }
});

test('a mended policy starts nothing; idunn up or idunn down ends the incident', async () => {
  const edits = [lapse('stop', 600, 'good/1'), lapse('stop', 3_000)];
  assert.deepEqual(await ends(SERVING, ...edits), { living: [], incidents: ['trust-lapsed'], last: 'admitted' });
  assert.deepEqual(await ends(later(SERVING, 4_000, 1), ...edits), {
    living: ['good/1'],
    incidents: [],
    last: 'admitted',
  });
  const down: Scenario = { ...SERVING, orders: [{ atMs: 4_000, kind: 'down', target: 'app' }] };
  assert.deepEqual((await ends(down, ...edits)).incidents, []);
});

test('trust may lapse at any moment of a deployment, for the candidate or for both builds', async () => {
  const outcomes = new Set<string>();
  for (const shape of [ROWS, GATED, ALONE]) {
    for (const atMs of pointsTried(200, 290, 5 * STRIDE)) {
      const scenario = { ...twoDeploys('good', shape), seed: atMs, crashAt: atMs % 2 === 0 ? atMs - 130 : null };
      for (const edit of [
        lapse('keep', atMs, 'good/2'),
        lapse('stop', atMs, 'good/2'),
        lapse('stop', atMs, 'good/1', 'good/2'),
      ]) {
        const { broken, results } = await runTrust(scenario, [edit]);
        assert.deepEqual([shape, edit, broken], [shape, edit, []]);
        outcomes.add(results[1]?.outcome ?? 'open');
      }
    }
  }
  assert.ok(outcomes.has('aborted') && outcomes.has('admitted') && outcomes.size > 2, [...outcomes].join());
});

const withPolicies = (change: (real: PolicyPort) => Partial<PolicyPort>): Broken => ({
  ports: (ports: EnginePorts) => ({
    ...ports,
    policies: ports.policies && { ...ports.policies, ...change(ports.policies) },
  }),
});
const blind: Broken = {
  decide(tx, e) {
    const { trust: _trust, ...rest } = e;
    return decide(tx, rest);
  },
};
const deaf = withPolicies(() => ({ subscribe: () => () => undefined }));
const unreadableAs = (answer: Awaited<ReturnType<PolicyPort['read']>>): Broken =>
  withPolicies((real) => ({
    read: (target) => real.read(target).then((one) => (one.kind === 'unknown' ? answer : one)),
  }));
const NOBODY = seen<NamedPolicy>({ name: 'app', digest: 'sha256:0', trust: { sources: [], lapsed: 'stop' } });
const stale = withPolicies((real) => {
  const first = real.read('app');
  return { read: () => first };
});
const UNREADABLE: Edit = { atMs: 150, unreadable: 'policy' };

for (const [name, variant, scenario, edit, caught] of [
  ['decides without the verdict', blind, twoDeploys('good'), lapse('keep', 150, 'good/2'), 'granted'],
  ['keeps the policy that it read first', stale, KILLED, lapse('stop', 600, 'good/1'), 'started'],
  ['does not hear of a change', deaf, SERVING, lapse('stop', 600, 'good/1'), 'runs on'],
  ['does not hear of a change, and tells nobody', deaf, SERVING, lapse('keep', 600, 'good/1'), 'untold'],
  ['takes an unreadable policy for none', unreadableAs(absent), twoDeploys('good'), UNREADABLE, 'granted'],
  ['takes an unreadable policy for one that trusts nobody', unreadableAs(NOBODY), SERVING, UNREADABLE, 'stopped'],
] as const) {
  test(`the checker catches an engine that ${name}`, async () => {
    const { broken } = await runTrust(scenario, [edit], variant);
    assert.ok(
      broken.some((one) => one.startsWith(`${caught}: `)),
      broken.join(),
    );
    assert.deepEqual((await runTrust(scenario, [edit])).broken, []);
  });
}
