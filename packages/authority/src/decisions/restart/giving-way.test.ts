import assert from 'node:assert/strict';
import { test } from 'node:test';
import { seen } from '@idunn/kernel';
import {
  alive,
  CANDIDATE,
  evidence,
  HANDOVER,
  laterBy,
  NEW,
  NOW,
  rows,
  TARGET,
  transaction,
} from '../../testing/samples.ts';
import { abortOf, follow, written } from '../testing/follow.ts';
import { restartGivesWay } from './giving-way.ts';

const request = { kind: 'continuity', cause: 'died' } as const;
const launching = transaction({ phase: 'activation-observed', subject: NEW.subject, launch: CANDIDATE }, { request });
const target = { ...TARGET, takenBy: 'tx-1', restart: 'tx-1', awaitedBy: 'tx-2' };

test('a restart gives way to a deployment, unless it is about to finish or may have half moved the lease', () => {
  assert.equal(abortOf(launching, { target }), 'aborted: restart-yielded');
  const handing = transaction(HANDOVER, { request });
  const granted = evidence({ target, rows: seen(rows(5, 'act-new')) });
  assert.equal(written(handing, granted).target?.stranded?.document.activation, 'act-new');
  const marks = { ...granted.marks, reached: { 'route-observed': NOW.monotonicMs } };
  assert.equal(restartGivesWay(handing, { ...granted, marks }), null);
  const overdue = { ...granted, marks, now: laterBy(600_000) };
  assert.equal(written(handing, overdue).result?.refusal?.code, 'restart-yielded');
  assert.equal(restartGivesWay(handing, { ...granted, rows: seen(rows(5, null)) }), null);
});

test('I9: an overdue restart opens an incident, and is stopped only if the binding sets a limit', () => {
  const silent = { slots: { 'act-new': alive(CANDIDATE) }, now: laterBy(60_000) };
  assert.partialDeepStrictEqual(follow(launching, silent).decision, { kind: 'wait', incident: 'restart-overdue' });
  const plans = { [NEW.subject.plan]: { ...NEW.plan, continuity: { failedAfterMs: 1_000 } } };
  assert.equal(abortOf(launching, { ...silent, plans }), 'aborted: restart-overdue');
});
