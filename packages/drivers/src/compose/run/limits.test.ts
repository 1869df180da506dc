import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { ComposeModel } from '../model.ts';
import { withLimits } from './limits.ts';

test('the binding’s limits replace both spellings of the file, and leave all else', () => {
  const web = { deploy: { replicas: 2, resources: { limits: { memory: '1', pids: 9 } } } };
  const model = { services: { web, db: { mem_limit: '7' }, cache: {} } } as unknown as ComposeModel;
  const limits = { web: { memoryBytes: 500, cpuMillis: null }, db: { memoryBytes: null, cpuMillis: 8_000 } };
  assert.deepEqual(withLimits(model, limits, 2).services, {
    web: { mem_limit: 500, deploy: { replicas: 2, resources: { limits: { memory: '500', pids: 9 } } } },
    db: { mem_limit: '7', cpus: 2 },
    cache: {},
  });
});

test('a reservation and a limit on swap follow the new limit', () => {
  const model = { services: { web: { mem_reservation: '900', memswap_limit: '100' } } } as unknown as ComposeModel;
  const { services } = withLimits(model, { web: { memoryBytes: 500, cpuMillis: null } }, 2);
  assert.deepEqual(services, { web: { mem_limit: 500, mem_reservation: 500, memswap_limit: 500 } });
});
