import assert from 'node:assert/strict';
import { test } from 'node:test';
import { FIRST_WEBSITE, type LaunchContract } from '@idunn/config';
import type { ModelService } from '../model.ts';
import { sparedWebsites } from './spared.ts';

const LAUNCH = {
  manager: {
    driver: 'compose',
    website: { service: 'web', port: 80 },
    websites: { api: { service: 'api', port: 80 } },
  },
} as unknown as LaunchContract;
const WORKER_PID = 1;

/** What is spared while these services are replaced. Every container but the worker listens on a port. */
function spared(replaced: readonly string[], web: ModelService = {}): Promise<readonly string[]> {
  const services = { web, api: { container_name: 'shop-api' }, db: {}, worker: {}, migrate: {} };
  const staying = ['web', 'api', 'db', 'worker'].flatMap((service) => (replaced.includes(service) ? [] : { service }));
  const leaving = replaced.map((service) => ({ service, isRunning: true, pid: service === 'worker' ? WORKER_PID : 2 }));
  return sparedWebsites(LAUNCH, { model: { services }, staying, leaving }, async (pid) => pid !== WORKER_PID);
}

test('a website is spared while other websites or workers are replaced, but not a database', async () => {
  assert.deepEqual(await spared(['api', 'worker']), [FIRST_WEBSITE]);
  assert.deepEqual(await spared(['web']), ['api']);
  assert.deepEqual(await spared(['web', 'api']), []);
  assert.deepEqual(await spared(['db']), []);
});

test('a website waits for a replaced container that it depends on or names as a host', async () => {
  const users: readonly ModelService[] = [
    { depends_on: { api: { condition: 'service_started' } } },
    { environment: { API_URL: 'http://api:8000/v1' } },
    { environment: { API_HOST: 'shop-api' } },
    { command: ['serve', '--upstream=api:8000'] },
  ];
  for (const web of users) assert.deepEqual(await spared(['api'], web), [], JSON.stringify(web));
  const others: readonly ModelService[] = [
    { environment: { API_URL: 'https://api.example.org/api', PREFIX: '/api', UNSET: null } },
    { depends_on: { migrate: { condition: 'service_completed_successfully' } } },
  ];
  for (const web of others) assert.deepEqual(await spared(['api'], web), [FIRST_WEBSITE], JSON.stringify(web));
});
