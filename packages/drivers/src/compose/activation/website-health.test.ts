import assert from 'node:assert/strict';
import { test } from 'node:test';
import { hasMoved, WebsiteHealth } from './website-health.ts';

const RULES = { failures: 3, isShared: false, hasHealthPath: true, hasPassedStart: false };

/** Fails a probe each second from `fromS`, for up to an hour. Returns the second at which a restart is due. */
function restartSecond(health: WebsiteHealth, startedS: number, fromS: number): number | null {
  for (let second = fromS; second < fromS + 3_600; second++)
    if (health.note(false, startedS * 1_000, second * 1_000).isRestartDue) return second;
  return null;
}

test('a website that stops answering is down after three probes, and restarted after a minute', () => {
  const health = new WebsiteHealth(RULES);
  health.note(true, 1_000, 2_000);
  assert.deepEqual(
    [3, 4, 5].map((second) => health.note(false, 1_000, second * 1_000).isDown),
    [false, false, true],
  );
  assert.equal(restartSecond(health, 1, 6), 63);
});

test('a pass during the start counts, also for a new daemon, but only until the container is restarted', () => {
  const health = new WebsiteHealth({ ...RULES, hasPassedStart: true });
  assert.equal(restartSecond(health, 1, 2), 62);
  assert.equal(restartSecond(health, 100, 100), 700);
});

test('without a health path, a website may be silent for five minutes', () => {
  const health = new WebsiteHealth({ ...RULES, hasHealthPath: false });
  health.note(true, 1_000, 2_000);
  assert.equal(restartSecond(health, 1, 3), 303);
});

test('a container that has not answered yet gets five minutes, and twice as long after each restart', () => {
  const health = new WebsiteHealth(RULES);
  assert.equal(restartSecond(health, 1, 1), 301);
  assert.equal(restartSecond(health, 400, 400), 1_000);
});

test('the first website’s container is not restarted for a further website that never worked', () => {
  assert.equal(restartSecond(new WebsiteHealth({ ...RULES, isShared: true }), 1, 1), null);
});

test('a new address is published at once, and a first one when its container has settled', () => {
  assert.equal(hasMoved('10.0.0.2', ['10.1.0.2', '10.0.0.2'], 0), false);
  assert.equal(hasMoved('10.0.0.2', ['10.0.0.3'], 0), true);
  assert.equal(hasMoved('10.0.0.2', [], 60_000), false);
  assert.deepEqual(
    [1_000, 10_000].map((ageMs) => hasMoved(undefined, ['10.0.0.3'], ageMs)),
    [false, true],
  );
});
