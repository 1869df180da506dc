import assert from 'node:assert/strict';
import { test } from 'node:test';
import { decide, type EnginePorts, type PolicyPort } from '@idunn/authority';
import type { NamedPolicy } from '@idunn/config';
import { absent, ok, refusal, refused, seen } from '@idunn/kernel';
import { staged, WINDOW_MS } from '../rollout-scenarios.ts';
import { ALONE, diesOnce, GATED, type Scenario, twoDeploys } from '../scenario.ts';
import { dice } from '../seed.ts';
import type { Broken } from '../simulation.ts';
import { SiteRun } from '../sites/testing/site-run.ts';
import { pointsTried } from '../sweep.ts';
import { EVERY_POINT, STRIDE } from '../testing/stride.ts';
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
    const [deployed, faultless] = [await runTrust(SERVING, []), await runTrust(scenario, edits)];
    assert.ok(faultless.points - deployed.points > 8);
    for (const crashAt of pointsTried(deployed.points - 6, faultless.points, STRIDE)) {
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

test('I9: a policy that stops a build only while it is half saved ends nothing', async () => {
  const edits = [lapse('stop', 600, 'good/1'), lapse('stop', 1_400)];
  for (const scenario of [SERVING, KILLED]) {
    assert.deepEqual(await ends(scenario, ...edits), { living: ['good/1'], incidents: [], last: 'admitted' });
  }
});

test('lapsed trust during a rollout ends only that build, and an unreadable policy ends none', async () => {
  const [atMs, mended] = [WINDOW_MS / 2, lapse('stop', 4 * WINDOW_MS)];
  for (const [edits, living, incidents, last] of [
    [[lapse('keep', atMs, 'good/2')], ['good/1'], [], 'source-untrusted'],
    [[lapse('stop', atMs, 'good/2')], ['good/1'], [], 'source-untrusted'],
    [[lapse('keep', atMs, 'good/1')], ['good/2'], [], 'admitted'],
    [[lapse('stop', atMs, 'good/1', 'good/2')], [], ['trust-lapsed'], 'source-untrusted'],
    [[{ atMs, unreadable: 'policy' }, mended], ['good/2'], [], 'admitted'],
    [[{ atMs, unreadable: 'root' }, mended], ['good/2'], [], 'admitted'],
  ] as const) {
    const ended = await ends(staged(), ...edits);
    const ofTrust = ended.incidents.filter((code) => !code.startsWith('rollout-'));
    assert.deepEqual([edits, { ...ended, incidents: ofTrust }], [edits, { living, incidents, last }]);
  }
  const { living } = await ends(staged(), lapse('stop', atMs, 'good/1'));
  assert.ok(!living.includes('good/1'));
});

test('every replica of a lapsed build is kept and restarted, or every one is stopped', async () => {
  const three = diesOnce('good', { stores: 0, routed: true, replicas: 3 });
  assert.deepEqual((await ends(three, lapse('keep', 600, 'good/1'))).living, ['good/1', 'good/1', 'good/1']);
  const stopped = await ends(three, lapse('stop', 600, 'good/1'));
  assert.deepEqual([stopped.living, stopped.incidents], [[], ['trust-lapsed']]);
});

test('a site that lapses is kept or taken down, and no rollback brings it back', async () => {
  for (const lapsed of ['keep', 'stop'] as const) {
    const run: SiteRun = new SiteRun(
      { seed: 1, steps: ['up 1', 'up 2', 'rollback'] },
      {
        ports: (ports) => ({
          ...ports,
          policies: {
            read: async () => seen({ name: 'site', digest: 'sha256:0', trust: { lapsed } }),
            subscribe: () => () => undefined,
          },
          trust: {
            judge: async () => (run.outcomes.length < 2 ? ok({}) : refused(refusal('source-untrusted', 'No.'))),
          },
        }),
      },
    );
    await run.run();
    await run.time.run(() => false, run.time.nowMs + 5_000);
    assert.deepEqual(run.outcomes, ['admitted', 'admitted', 'aborted: source-untrusted']);
    const incidents = run.engine?.incidents().map(({ code }) => code);
    assert.deepEqual([run.disk.violations, run.disk.isRouted, incidents], [[], lapsed === 'keep', ['trust-lapsed']]);
  }
});

test('random edits, kills, deaths and reboots break no promise', async () => {
  for (let seed = 1; seed <= (EVERY_POINT ? 500 : 12); seed += 1) {
    const roll = dice(seed);
    const scenario: Scenario = {
      ...twoDeploys('good', roll.pick([ROWS, GATED, ALONE, { stores: 0, routed: true, replicas: 2 }])),
      seed,
      crashAt: roll.hits(0.5) ? roll.between(1, 150) : null,
      kills: roll.hits(0.5) ? [{ target: 'app', atMs: roll.between(200, 3_000) }] : [],
      reboots: roll.hits(0.2) ? [{ atMs: roll.between(200, 3_000) }] : [],
    };
    const edits = [roll.between(150, 300), roll.between(301, 2_500)].map((atMs): Edit => {
      if (roll.hits(0.2)) return { atMs, unreadable: roll.pick(['policy', 'root'] as const) };
      return lapse(roll.pick(['keep', 'stop'] as const), atMs, ...['good/1', 'good/2'].filter(() => roll.hits(0.5)));
    });
    assert.deepEqual([seed, (await runTrust(scenario, edits)).broken], [seed, []]);
  }
});

test('a handover asks about its successor once, however many decisions it takes', async () => {
  const heard = new Set<unknown>();
  const counting: Broken = {
    decide(tx, e) {
      if (tx.request.kind === 'continuity' && 'passage' in tx.state) heard.add(e.trust);
      return decide(tx, e);
    },
  };
  assert.deepEqual((await runTrust(KILLED, [], counting)).living, ['good/1']);
  assert.deepEqual([heard.size, heard.has(undefined)], [1, false]);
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
