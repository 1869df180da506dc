import assert from 'node:assert/strict';
import { test } from 'node:test';
import { laterBy, NOW } from '../../testing/samples.ts';
import { givenUp, step } from '../testing/before-fence.ts';

test('F29: a wall clock that jumps ends no deadline, a monotonic one does', () => {
  assert.equal(step({ now: { ...NOW, wallMs: NOW.wallMs + 3_600_000 } }).kind, 'persist');
  assert.equal(givenUp({ now: laterBy(1_001) }), 'phase-deadline');
});
