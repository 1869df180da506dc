import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { ProjectOutline } from '@idunn/config';
import type { ComposeModel } from '../model.ts';
import { type LimitKinds, withEnforcement } from './enforcement.ts';

const OUTLINE = { contract: {}, warnings: [] } as unknown as ProjectOutline;
const MODEL = {
  services: { web: { mem_limit: '500' }, db: { deploy: { resources: { limits: { memory: '9' } } } }, cache: {} },
} as unknown as ComposeModel;

const judged = (order: Parameters<typeof withEnforcement>[0], ...unenforced: LimitKinds) =>
  withEnforcement(order, OUTLINE, MODEL, unenforced);

test('a limit in the settings is refused only if Docker cannot enforce that one', () => {
  const outcome = judged({ boundLimits: ['memory'] }, 'memory', 'CPU');
  assert.equal(outcome.ok || outcome.refusal.reason, 'Docker on this server cannot limit memory.');
  assert.equal(judged({ boundLimits: ['CPU'] }, 'memory').ok, true);
  assert.equal(judged({ boundLimits: ['memory'], isPreview: true }, 'memory').ok, false);
});

test('a limit in the compose file gets a warning, in either spelling', () => {
  const outcome = judged({}, 'memory', 'processes');
  assert.match(outcome.ok ? outcome.value.warnings.join() : '', /cannot limit memory.* for web, db\.$/);
});

test('a branch runs without the default limits, and a fork does not', () => {
  const branch = judged({ isPreview: true }, 'memory');
  assert.deepEqual(branch.ok && branch.value.contract.unenforcedLimits, ['memory']);
  const fork = { isPreview: true, mayBeFork: true } as const;
  const outcomes = [judged(fork), judged(fork, 'CPU'), judged(fork, 'memory'), judged(fork, 'processes')];
  assert.deepEqual(
    outcomes.map(({ ok }) => ok),
    [true, true, false, false],
  );
});
