import assert from 'node:assert/strict';
import { test } from 'node:test';
import { absent } from '@idunn/kernel';
import { DEFAULT_CAPABILITIES } from '../../ports/capabilities.ts';
import { answered, evidence, INCUMBENT, laterBy, OLD, TARGET, transaction } from '../../testing/samples.ts';
import { untakeable } from '../checks/lease-check.ts';
import { decide } from '../decide.ts';
import { PLAN_DEADLINE_MS } from '../steps/deadline.ts';
import type { DeployEvidence } from '../steps/evidence.ts';

const restart = transaction({ phase: 'planned' }, { request: { kind: 'restart' } });
const step = (more: Partial<DeployEvidence>) => decide(restart, evidence({ hold: absent, ...more }));
const target = { ...TARGET, takenBy: 'tx-0', restart: 'tx-0' };

test('F2: an operator’s restart waits for the one at work until its deadline, and nobody behind it for ever', () => {
  const waiting = step({ target });
  assert.ok(waiting.kind === 'wait' && waiting.what.startsWith('tx-0, '));
  assert.equal(waiting.untilMs, restart.clock.startedAt.monotonicMs + PLAN_DEADLINE_MS);
  const late = step({ target, now: laterBy(PLAN_DEADLINE_MS) });
  assert.ok(late.kind === 'persist' && late.leaves === 'end');
  assert.deepEqual([late.result?.outcome, late.result?.refusal?.code], ['rejected', 'phase-deadline']);
  assert.match(late.result?.refusal?.reason ?? '', /^tx-0 /);
  const free = step({ now: laterBy(PLAN_DEADLINE_MS) });
  assert.ok(free.kind === 'persist' && free.state.phase === 'activation-issued', 'a target that is free is no wait');
});

const capabilities = { ...DEFAULT_CAPABILITIES, checksReleases: true };
const check = { kind: 'check-release', release: INCUMBENT.release, added: 'leave', round: restart.id } as const;

test('I7: a restart that finds no added file moves none while the process runs', () => {
  const next = step({ capabilities, answers: answered([check, { setAside: null }]) });
  assert.partialDeepStrictEqual(next, { kind: 'persist', state: { phase: 'activation-issued' } });
});

test('added files stay where nothing could prove the end of the process', () => {
  const answers = answered([check, { setAside: null, left: 'upload was added' }]);
  assert.partialDeepStrictEqual(step({ capabilities, answers }), { stopsFirst: true });
  const forking = { ...OLD.plan, launch: { ...OLD.plan.launch, singleProcess: false } };
  const next = step({ capabilities, answers, plans: { [INCUMBENT.plan]: forking } });
  assert.ok(next.kind === 'persist' && next.stopsFirst === undefined);
  assert.match(next.warnings?.join() ?? '', /upload was added.*idunn down app/);
});

test('I7: a restart that moves files waits for an earlier process that still drains', () => {
  const e = evidence({ target: { ...TARGET, draining: ['tx-0'] } });
  assert.equal(untakeable(restart, e, OLD.plan), null);
  assert.match(untakeable({ ...restart, stopsFirst: true }, e, OLD.plan) ?? '', /still leaving/);
});
