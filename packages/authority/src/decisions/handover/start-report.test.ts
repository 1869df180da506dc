import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { Plan } from '@idunn/config';
import { keepingUnchanged } from '@idunn/config/testing';
import { seen } from '@idunn/kernel';
import { MARKS } from '@idunn/kernel/messages';
import type { Presence } from '@idunn/readiness';
import { alive, CANDIDATE, evidence, HANDOVER, NEW, OLD, rows, transaction } from '../../testing/samples.ts';
import { handoverContext } from './context.ts';
import { startReportOf } from './start-report.ts';

const state = NEW.plan.state ?? assert.fail();
const KEEPING: Plan = { ...NEW.plan, state: keepingUnchanged(state) };
const STALLED = `${MARKS.stalled}web exited with code 3`;

function reportOf(more: Partial<Presence>, plan = KEEPING) {
  const presence = { activation: CANDIDATE.id, state: 'warming', epoch: 5, detail: STALLED, ...more } as Presence;
  const e = evidence({
    plans: { [OLD.subject.plan]: OLD.plan, [NEW.subject.plan]: plan },
    rows: seen(rows(5, CANDIDATE.id)),
    slots: { [CANDIDATE.id]: alive(CANDIDATE, { presence: seen({ presence, ageMs: 0 }) }) },
  });
  return startReportOf(handoverContext(transaction(HANDOVER), e, HANDOVER, HANDOVER.passage));
}

test('only a start of kept processes that is under way and has its grant can say that it has stalled', () => {
  assert.deepEqual(reportOf({}), { text: STALLED, isStalled: true });
  assert.equal(reportOf({ detail: `db fails its health check: ${STALLED}` })?.isStalled, false);
  assert.equal(reportOf({ epoch: null }), null);
  assert.equal(reportOf({ state: 'active' }), null);
  assert.equal(reportOf({}, NEW.plan), null);
});
