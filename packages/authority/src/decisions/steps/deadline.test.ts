import assert from 'node:assert/strict';
import { test } from 'node:test';
import { evidence, laterBy, NEW, NOW, transaction } from '../../testing/samples.ts';
import { decide } from '../decide.ts';
import { givenUp, step } from '../testing/before-fence.ts';
import { deadlineMs, PLAN_DEADLINE_MS, TOOLS_DEADLINE_MS } from './deadline.ts';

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

test('planning that is late says that its limit is fixed, and how a long first fetch gets through', () => {
  const late = decide(transaction({ phase: 'planned' }), evidence({ now: laterBy(PLAN_DEADLINE_MS) }));
  const remedy = late.kind === 'persist' ? late.result?.refusal?.remedy : undefined;
  assert.match(remedy ?? '', /run idunn plan app\b.* a fixed 120 s/);
});

test('the installation of tools has a time limit of its own', () => {
  const after = (ms: number) =>
    decide(transaction({ phase: 'planned' }), { ...evidence({ now: laterBy(ms) }), installsTools: true });
  assert.notEqual(after(PLAN_DEADLINE_MS).kind, 'persist');
  assert.match(JSON.stringify(after(PLAN_DEADLINE_MS + TOOLS_DEADLINE_MS)), /tools were not installed within 30 min/);
});

test('a deadline moves by the time that background work has waited', () => {
  const after = (ms: number) =>
    decide(transaction({ phase: 'planned' }), { ...evidence({ now: laterBy(ms) }), waitedMs: 7_000 });
  assert.notEqual(after(PLAN_DEADLINE_MS + 6_999).kind, 'persist');
  assert.match(JSON.stringify(after(PLAN_DEADLINE_MS + 7_000)), /phase-deadline/);
});
