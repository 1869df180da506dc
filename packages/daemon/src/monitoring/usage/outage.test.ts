import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { ServingReplica, ServingTarget } from '@idunn/authority';
import { availabilityIn } from './outage.ts';

const service = (target: string, more: Partial<ServingReplica> = {}): ServingTarget => ({
  target,
  plan: 'sha256:one',
  replicas: [{ replica: 1, activation: target, isWell: true, ends: [], ...more }],
});
const withServer = (server: readonly ServingTarget[], incidents: Parameters<typeof availabilityIn>[1] = []) =>
  availabilityIn([service('app'), ...server], incidents)(['app', 'db']);

test('an app is out while its server is down, gone, failing or refusing writes', () => {
  const well = [service('db')];
  const full = {
    id: 'i',
    code: 'writes-refused',
    subject: 'db',
    since: '',
    detail: '',
    remedy: '',
    told: true,
  } as const;
  for (const server of [[], [service('db', { gone: 'gone' })], [service('db', { isWell: false })]]) {
    assert.equal(withServer(server).isOut, true);
  }
  assert.equal(withServer(well, [full]).isOut, true);
  assert.equal(withServer(well, [{ ...full, calmSince: '2030-01-01T00:00:00Z' }]).isOut, false);
  assert.notEqual(withServer([service('db', { activation: 'next' })]).launches, withServer(well).launches);
});
