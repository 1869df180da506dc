import assert from 'node:assert/strict';
import { test } from 'node:test';
import { refusal } from '@idunn/kernel';
import { answered, evidence, HANDOVER, NEW, transaction } from '../../testing/samples.ts';
import { decideBy } from '../steps/steps.ts';
import { effectOf, granted } from '../testing/handover.ts';
import { beginNewState, withoutState } from './steps.ts';

const state = { id: null, gone: refusal('state-gone', 'The state of app is gone.') };
const planned = transaction({ phase: 'planned' });
const asking = { ...planned, request: { kind: 'up', ref: null, newState: true } } as const;

test('I15: a command is rejected while its state is gone, unless it asks for a new one', () => {
  const rejected = withoutState(planned, evidence({ state }));
  assert.equal(rejected?.kind === 'persist' && rejected.result?.refusal, state.gone);
  assert.equal(withoutState(asking, evidence({ state })), null);
  assert.equal(withoutState(transaction(HANDOVER), evidence({ state })), null);
});

test('a new state is recorded once, with who asked', () => {
  assert.ok(NEW.plan.state !== null);
  const e = evidence({
    answers: answered([{ kind: 'mark-state', state: NEW.plan.state, marking: 'anew' }, 'state-2']),
  });
  const written = decideBy(beginNewState(asking, e, NEW.plan));
  assert.ok(written?.kind === 'persist');
  assert.deepEqual([written.target?.state?.id, written.target?.state?.begun?.actor], ['state-2', asking.actor]);
  const recorded = { ...e, target: { ...e.target, ...written.target } };
  assert.equal(decideBy(beginNewState(asking, recorded, NEW.plan)), undefined);
});

test('a new state in another root needs down first', () => {
  assert.ok(NEW.plan.state !== null);
  const moved = { ...NEW.plan, state: { ...NEW.plan.state, root: '/elsewhere' } };
  assert.match(JSON.stringify(beginNewState(asking, evidence(), moved).next().value), /Run idunn down app/);
});

test('an unmodified program is ended if its state went after its grant', () => {
  assert.ok(NEW.plan.state !== null);
  const plans = {
    ...evidence().plans,
    [NEW.subject.plan]: { ...NEW.plan, state: { ...NEW.plan.state, lease: 'file' } },
  };
  assert.match(effectOf({ state, plans, answers: granted }), /^end-process/);
});
