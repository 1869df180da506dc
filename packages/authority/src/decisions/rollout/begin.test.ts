import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { Plan } from '@idunn/config';
import { absent } from '@idunn/kernel';
import { alive, evidence, NEW, OLD, TARGET } from '../../testing/samples.ts';
import { old, step, warming } from '../testing/before-fence.ts';
import { abortOf } from '../testing/follow.ts';
import { HOMES } from '../testing/region.ts';
import { RECORD, recordIn, rolling } from '../testing/rollout.ts';

const REGION = { warmCopies: 1, group: null, filesEveryMs: null };

const phaseAfter = (...given: Parameters<typeof step>) => {
  const decision = step(...given);
  return decision.kind === 'persist' ? decision.state.phase : decision.kind;
};

test('I6: the record comes before the first share', () => {
  assert.deepEqual(recordIn(step(rolling(null))), RECORD);
});

test('without a policy, or beside its own incarnation, a deployment goes on to its handover', () => {
  assert.equal(phaseAfter(rolling(null, { policy: absent })), 'incumbent-fenced');
  const admitted = TARGET.admitted && { ...TARGET.admitted, incarnation: NEW.subject.incarnation };
  assert.equal(phaseAfter({ ...rolling(null), target: { ...TARGET, admitted } }), 'incumbent-fenced');
});

test('a dead incumbent skips the stages only if its restart has to wait', () => {
  const slots = { ...evidence().slots, 'act-old': alive(old, { process: absent }) };
  assert.equal(recordIn(step({ ...rolling(null), slots })).stage, 1);
  const skipped = step({ ...rolling(null, { restartWaits: true }), slots });
  assert.ok(skipped.kind === 'persist' && skipped.staging === 'skipped' && skipped.rollout === undefined);
});

test('a candidate that drops a schema which its dependents still speak gets no share', () => {
  const e = rolling(null);
  const offering = (schema: string, ...compatible: string[]) => ({
    capabilities: [{ name: 'events', schema, compatible }],
  });
  const kindWith = (offer: ReturnType<typeof offering>) => {
    const changed = Object.entries(e.plans ?? {}).map(([digest, plan]) => {
      return [digest, { ...plan, ...(digest === NEW.subject.plan ? offer : offering('v1')) }];
    });
    const moving = { ...warming, request: { kind: 'up' as const, ref: null, movesWith: ['web'] } };
    return recordIn(step({ ...e, plans: Object.fromEntries(changed) }, moving)).shareOf;
  };
  assert.deepEqual([kindWith(offering('v2')), kindWith(offering('v2', 'v1'))], ['none', 'reads']);
});

test('a deployment that allows overlap skips the stages only if it runs the same program', () => {
  function isSkipped(changes: Partial<Plan>): boolean {
    const state = { ...(OLD.plan.state ?? assert.fail()), sharedWriters: {} };
    const plans = { [OLD.subject.plan]: OLD.plan, [NEW.subject.plan]: { ...OLD.plan, state, ...changes } };
    const decision = step({ ...rolling(null), plans });
    return decision.kind === 'persist' && decision.staging === 'skipped';
  }
  assert.equal(isSkipped({}), true);
  assert.equal(isSkipped({ source: { ...OLD.plan.source, commit: 'f'.repeat(40) } }), false);
  assert.equal(isSkipped({ launch: { ...OLD.plan.launch, environment: { MODE: { literal: 'new' } } } }), false);
});

test('a deployment that enters a region has no stages, and is refused if it brings another commit', () => {
  const e = rolling(null);
  const plans = { ...e.plans, [NEW.subject.plan]: { ...e.plans?.[NEW.subject.plan], region: REGION } as Plan };
  const entering = { ...e, plans, home: HOMES.unclaimed };
  assert.equal(abortOf(warming, entering), 'aborted: rollout-unsupported');
  const admitted = TARGET.admitted && { ...TARGET.admitted, revision: NEW.subject.revision };
  assert.partialDeepStrictEqual(step({ ...entering, target: { ...TARGET, admitted } }), { staging: 'skipped' });
});
