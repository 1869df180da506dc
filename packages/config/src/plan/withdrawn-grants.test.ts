import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { Binding } from '../binding/schema.ts';
import type { Plan } from '../model/plan.ts';
import { binding, examplePlan, fleetOf, hostFacts } from '../testing/documents.ts';
import { withdrawnGrants } from './withdrawn-grants.ts';

const BOUND = binding();
const { environment, limits, route, source, workload } = BOUND.binding;
assert.ok(route !== undefined);

/** The fields that no longer grant what the documented plan uses. */
function withdrawn(changes: Partial<Binding>, plan: Plan = examplePlan()): string[] {
  const bound = { ...BOUND, binding: { ...BOUND.binding, ...changes } };
  return withdrawnGrants(plan, fleetOf(bound), bound, hostFacts()).map(({ field }) => field);
}

test('other values, more grants and fewer build grants keep no release from coming back', () => {
  assert.deepEqual(withdrawn({}), []);
  const changes = { environment: { ...environment, LOG_LEVEL: 'debug', NEW: '1' }, route: { ...route, hold_ms: 1 } };
  assert.deepEqual(withdrawn({ ...changes, runner: {}, limits: { ...limits, memory_bytes: undefined } }), []);
});

test('I11: each grant that the binding has withdrawn is named by its field', () => {
  const tls = { certificate: '/tls.pem', key: '/tls.key', more: [] };
  const cases: readonly (readonly [Partial<Binding>, RegExp])[] = [
    [{ node: 'other' }, /^node$/],
    [{ interpreter: {} }, /^interpreter$/],
    [{ environment: {} }, /^environment/],
    [{ secret: {} }, /^secret\./],
    [{ capabilities: [] }, /^capabilities$/],
    [{ state: undefined }, /^state$/],
    [{ endpoint: { host: '127.0.0.1', from_port: 1, to_port: 2 } }, /^endpoint$/],
    [{ limits: { ...limits, memory_bytes: 1 } }, /^limits\.memory_bytes$/],
    [{ route: undefined }, /^route$/],
    [{ route: { ...route, listen: { host: '127.0.0.1', port: 1 } } }, /^route\.listen$/],
    [{ route: { ...route, names: ['other.example'] } }, /^route\.names$/],
    [{ route: { ...route, tls } }, /^route\.tls$/],
    [{ route: { ...route, prefixes: ['/api'] } }, /^route\.prefixes$/],
    [{ route: { ...route, trusted_proxies: [] } }, /^route\.trusted_proxies$/],
    [{ workload: { ...workload, user: 'ada' } }, /^workload\.user$/],
  ];
  for (const [changes, field] of cases) assert.match(withdrawn(changes).join(), field);
});

test('an old plan gets round no steward, authorizer or rollout strategy of today', () => {
  assert.deepEqual(withdrawn({ steward: { user: 'eve', store: '/freeze' } }), ['steward']);
  const signed: Binding['source'] = { ...source, selection: 'signed-authorization', authorizers: ['key'] };
  assert.deepEqual(withdrawn({ source: signed }), ['source.authorizers']);
  const rollout = { strategy: 'stop-then-start', reason: 'a device', drain_ms: 1 } as const;
  assert.deepEqual(withdrawn({ rollout }), ['rollout.strategy']);
});
