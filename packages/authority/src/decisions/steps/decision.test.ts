import assert from 'node:assert/strict';
import { test } from 'node:test';
import { applyPersist } from '../../engine/actor/apply.ts';
import { INCUMBENT, laterBy, NEW, NOW, TARGET, transaction } from '../../testing/samples.ts';
import { conclude, enter, type Persist, persist, resultAbout } from './decision.ts';

const state = { phase: 'materialized', plan: NEW.subject.plan } as const;
const later = laterBy(100);
const applied = (decision: Persist) => applyPersist(transaction({ phase: 'planned' }), TARGET, decision, later);

test('entering a phase logs it and restarts the clock; progress within a phase does neither', () => {
  const { tx: entered } = applied(enter(state, { note: 'why', foreignMs: 7 }));
  assert.deepEqual([entered.log.at(-1)?.note, entered.clock.startedAt, entered.foreignMs], ['why', later, 7]);
  const { tx: stayed } = applied(persist({ phase: 'planned' }));
  assert.deepEqual([stayed.log.length, stayed.clock.startedAt], [1, NOW]);
});

test('a concluded transaction has its result and leaves the queue', () => {
  const { tx, target } = applied(conclude(state, 'unchanged', resultAbout(INCUMBENT, null)));
  assert.deepEqual([tx.ended, tx.result?.revision, target.queue], [true, INCUMBENT.revision, []]);
});
