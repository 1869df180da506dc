import assert from 'node:assert/strict';
import { test } from 'node:test';
import { mayEndFailure } from './change.ts';
import { namesOfSettings } from './save.ts';

test('the history names a changed setting as the page does', () => {
  assert.equal(namesOfSettings(['compose.health', 'continuity.failed_after_ms']), 'health check');
  assert.equal(namesOfSettings(['source.deploy_on_push', 'source.ref']), 'deploy on push, repository');
  assert.equal(namesOfSettings(['compose.limits.web.cpu_millis', 'previews.max']), 'limits, previews');
});

test('a return to the live settings ends only a failure of the live commit, and not during a freeze', () => {
  const attempt = { failed: {}, asked: { ref: 'live' }, freezes: [] };
  assert.equal(mayEndFailure(attempt, 'live'), true);
  for (const other of [
    { failed: undefined },
    { asked: { ref: 'next' } },
    { asked: { ref: null } },
    { freezes: [{}] },
  ]) {
    assert.equal(mayEndFailure({ ...attempt, ...other }, 'live'), false, JSON.stringify(other));
  }
});
