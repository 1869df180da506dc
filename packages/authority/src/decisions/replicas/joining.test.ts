import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { Plan } from '@idunn/config';
import { evidence, OLD, TARGET, transaction } from '../../testing/samples.ts';
import { whyNotBesideReplicas } from './joining.ts';

const endpoint = { protocol: 'http', host: '127.0.0.1', fromPort: 20_000, toPort: 20_099 } as const;
const PLAN: Plan = { ...OLD.plan, state: null, launch: { ...OLD.plan.launch, endpoint } };
const ROUTE = PLAN.route ?? assert.fail();

const why = (highest: number, changes: Partial<Plan>): string | undefined =>
  whyNotBesideReplicas(
    transaction({ phase: 'planned' }),
    evidence({ target: { ...TARGET, scale: { count: highest, bound: 1, highest } } }),
    { ...PLAN, ...changes },
  )?.reason;

test('a plan that replicas cannot run is refused while there are several, and passes with one', () => {
  assert.equal(why(3, {}), undefined);
  for (const [changes, said] of [
    [{ state: OLD.plan.state }, /\[state\]/],
    [{ rollout: { strategy: 'stop-then-start', reason: 'a lock' } }, /stop-then-start/],
    [{ region: { warmCopies: 0, group: null, filesEveryMs: null } }, /region/],
    [{ route: { ...ROUTE, name: 'another' } }, /share a route/],
    [{ route: { ...ROUTE, serviceProtocol: 'h2c' } }, /share a route/],
    [{ launch: { ...PLAN.launch, endpoint: { ...endpoint, toPort: 20_004 } } }, /need 6 ports/],
  ] as const) {
    assert.match(why(3, changes) ?? '', said);
    assert.equal(why(1, changes), undefined);
  }
  assert.match(why(1, { replicas: 33 }) ?? '', /at most 32/);
});

test('programs that embed Idunn must fit into their user’s share of the observer', () => {
  const identity = { users: [{ name: 'web', uid: 900 }], group: { name: 'web', gid: 900 } } as const;
  const launch = { ...PLAN.launch, identity };
  assert.deepEqual([why(15, { launch }), why(16, {})], [undefined, undefined]);
  assert.match(why(16, { launch }) ?? '', /at most 15/);
});
