import assert from 'node:assert/strict';
import { test } from 'node:test';
import { faultsOf } from '../document/fault.ts';
import type { Plan } from '../model/plan.ts';
import {
  binding,
  change,
  docsExample,
  examplePlan,
  exampleStaticPlan,
  faultLine,
  refusalOf,
  valueOf,
} from '../testing/documents.ts';
import { keepingUnchanged } from '../testing/project.ts';
import { parsePolicy } from './policy.ts';
import { checkStages, shareOf } from './share.ts';

const FILE = '/fleet/policies/web.toml';
const DOCUMENTED = docsExample('rollouts');

test('the documented policy is read with its defaults, also with CRLF and a BOM', () => {
  for (const text of [DOCUMENTED, `\uFEFF${DOCUMENTED.replaceAll('\n', '\r\n')}`]) {
    const { name, rollout } = valueOf(parsePolicy(Buffer.from(text), FILE)).policy;
    assert.equal(name, 'web');
    assert.deepEqual(rollout, {
      by: 'client',
      stages: [5, 25, 50].map((share) => ({ share, windowMs: 600_000 })),
      minRequests: 200,
      settleMs: 30_000,
      pass: { success: 0.995, successDrop: 0.002, clientErrorsRise: 0.02, p95Ratio: 1.3 },
    });
  }
});

for (const [from, to, line, message] of [
  ['share = 25', 'share = 5', 5, /stages\[1\]\.share: more than the share before it/],
  ['share = 50', 'share = 100', 5, /less than 100/],
  ['share = 5,', 'share = 0.001,', 5, /at most two decimals/],
  ['success = 0.995', 'success = 99.5', 8, /write 0\.995/],
  ['p95_ratio', 'p99_ratio', 11, /unknown field rollout\.pass\.p99_ratio/],
  ['[rollout]\n', '[rollout]\nby = "cookie:"\n', 5, /cookie:NAME/],
  [DOCUMENTED.slice(DOCUMENTED.indexOf('success =')), '', 7, /at least one rule/],
] as const) {
  test(`a fault has its line: ${message.source}`, () => {
    const [fault, ...more] = faultsOf(refusalOf(parsePolicy(change(DOCUMENTED, from, to), FILE)));
    assert.deepEqual([fault?.file, fault?.line, more], [FILE, line, []]);
    assert.match(fault?.message ?? '', message);
  });
}

const writer = examplePlan();
const { route, state, health } = writer;
assert.ok(route !== null && state !== null && health.kind === 'idunn');
const stateless: Plan = { ...writer, state: null };
const reader: Plan = { ...writer, health: { ...health, readsBeforeGrant: true } };
const streams: Plan = { ...stateless, route: { ...route, protocol: 'tcp' } };

test('what a share means, or why there can be none', () => {
  const cases = [
    [stateless, stateless, 'clients'],
    [streams, streams, 'connections'],
    [reader, writer, 'reads'],
    [reader, { ...writer, state: { ...state, schema: 'older/1' } }, 'none'],
    [stateless, writer, 'none'],
    [streams, stateless, 'none'],
    [writer, null, 'rollout-one-writer'],
    [{ ...reader, route: streams.route }, null, 'rollout-one-writer'],
    [{ ...stateless, rollout: { strategy: 'stop-then-start', reason: 'a port' } }, null, 'rollout-cannot-overlap'],
    [{ ...stateless, route: null }, null, 'rollout-needs-route'],
    [{ ...stateless, route: { ...route, proxy: { driver: 'nginx' } } }, null, 'route-cannot-share'],
    [{ ...stateless, replicas: 2 }, null, 'clients'],
    [exampleStaticPlan(), null, 'rollout-unsupported'],
  ] as const;
  const found = cases.map(([plan, incumbent]) => shareOf(plan, incumbent));
  assert.deepEqual(
    found.map((share) => (share.ok ? share.value : share.refusal.code)),
    cases.map(([, , expected]) => expected),
  );
});

test('a project’s canary gets no share through a route that lacks its new protection', () => {
  const open: Plan = { ...writer, state: keepingUnchanged(state) };
  const allow = ['10.0.0.0/8'];
  const admin = { name: 'admin', listen: route.listen, names: route.names, tls: null, redirect: null, allow };
  const closed: Plan = { ...open, route: { ...route, allow } };
  const withPath: Plan = { ...open, route: { ...route, websites: [{ ...admin, prefixes: ['/admin'] }] } };
  const withDomain: Plan = { ...open, route: { ...route, websites: [{ ...admin, names: ['admin.example.org'] }] } };
  const found = [shareOf(closed, open), shareOf(withPath, open), shareOf(withDomain, open), shareOf(closed, closed)];
  assert.deepEqual(found.map(valueOf), ['none', 'none', 'clients', 'clients']);
});

test('I9: stages need a third port, on which the incumbent can be restarted', () => {
  const withPorts = (count: number) => {
    const endpoint = { protocol: 'http', host: '127.0.0.1', fromPort: 21_001, toPort: 21_000 + count } as const;
    return { ...writer, state: null, launch: { ...writer.launch, endpoint } };
  };
  const [two, three] = [withPorts(2), withPorts(3)];
  const remedy = 'widen its [endpoint], and deploy once without stages.';
  const found = [shareOf(three, three), shareOf(two, null), shareOf(three, two)];
  assert.deepEqual(
    found.map((share) => (share.ok ? share.value : share.refusal.reason.split('; ')[1])),
    ['clients', remedy, remedy],
  );
  const [four, five] = [withPorts(4), withPorts(5)];
  const replicated = [shareOf(five, five, 2), shareOf(five, four, 2), shareOf({ ...four, replicas: 2 }, null)];
  assert.deepEqual(
    replicated.map((share) => share.ok || /fewer than \d ports for \d replicas/.exec(share.refusal.reason)?.[0]),
    [true, 'fewer than 5 ports for 2 replicas', 'fewer than 5 ports for 2 replicas'],
  );
});

test('planning points at the binding and the stages, and a policy without stages suits any target', () => {
  const bound = binding(docsExample('binding').replace(/^target = .*$/m, '$&\npolicy = "web"'));
  const [fault] = checkStages(writer, bound, valueOf(parsePolicy(DOCUMENTED, FILE)));
  assert.match(faultLine(fault ?? assert.fail()), /rollout-one-writer/);
  assert.deepEqual([fault?.text, fault?.related?.text], ['policy = "web"', '[rollout]']);
  assert.deepEqual(checkStages(writer, bound, valueOf(parsePolicy('schema = "idunn.policy/v1"', FILE))), []);
});
