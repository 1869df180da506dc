import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { HealthContract } from '@idunn/config';
import type { ActivationHost } from './context.ts';
import { FrontPage, type FrontPageHistory } from './front-page.ts';

const GUESSED: HealthContract = {
  kind: 'attended',
  path: null,
  freshnessMs: 1,
  probe: { kind: 'http', method: 'GET', path: '/', statuses: [200], body: null },
  intervalMs: 1,
  timeoutMs: 1,
  successes: 1,
  failures: 1,
};
const FIRST = { hasFailed: null, isDeployment: true };

/** Whether the start goes on at once and after a minute, and the failure that it then reports. */
async function course(status: number, history: FrontPageHistory, health: HealthContract = GUESSED) {
  let nowMs = 0;
  const probe: ActivationHost['probe'] = async (asked) =>
    (asked.kind === 'attended' && asked.probe.kind === 'http' && asked.probe.statuses.includes(status)) ||
    `answered ${status}`;
  const page = new FrontPage({ probe, clock: { monotonicMs: () => nowMs } }, health, history);
  const serves = async () => (await page.isServing({ host: '127.0.0.1', port: 80 })) === true;
  const atOnce = await serves();
  nowMs += 60_000;
  return [atOnce, await serves(), page.failure];
}

test('an app whose front page fails goes live after a wait, unless a deployment has broken that page', async () => {
  assert.deepEqual(await course(200, FIRST), [true, true, null]);
  assert.deepEqual(await course(500, FIRST), [false, true, 'answered 500']);
  assert.deepEqual(await course(500, { hasFailed: true, isDeployment: true }), [true, true, 'answered 500']);
  assert.deepEqual(await course(500, { hasFailed: false, isDeployment: false }), [false, true, 'answered 500']);
  assert.deepEqual(await course(500, { hasFailed: false, isDeployment: true }), [false, false, null]);
});

test('a declared health path must work, and a proxy must reach its app', async () => {
  assert.deepEqual(await course(500, FIRST, { ...GUESSED, path: '/' }), [false, false, null]);
  assert.deepEqual(await course(502, FIRST), [false, false, null]);
});
