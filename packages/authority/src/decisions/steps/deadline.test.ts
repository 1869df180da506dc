import assert from 'node:assert/strict';
import { test } from 'node:test';
import { laterBy, NEW, NOW, transaction } from '../../testing/samples.ts';
import { givenUp, step } from '../testing/before-fence.ts';
import { deadlineMs } from './deadline.ts';

test('F29: a wall clock that jumps ends no deadline, a monotonic one does', () => {
  assert.equal(step({ now: { ...NOW, wallMs: NOW.wallMs + 3_600_000 } }).kind, 'persist');
  assert.equal(givenUp({ now: laterBy(1_001) }), 'phase-deadline');
});

test('a start script gets the time to start and the time to warm before its exec', () => {
  const tx = transaction({ phase: 'planned' });
  const script = { ...NEW.plan, launch: { ...NEW.plan.launch, becomes: NEW.plan.launch.program } };
  const [plain, longer] = [NEW.plan, script].map((plan) => deadlineMs(tx, 'candidate-started', plan) ?? 0);
  assert.equal(longer, (plain ?? 0) + NEW.plan.deadlines.warmingMs);
});
