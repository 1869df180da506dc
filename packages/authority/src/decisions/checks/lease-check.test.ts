import assert from 'node:assert/strict';
import { test } from 'node:test';
import { absent, seen, unknown } from '@idunn/kernel';
import { answered, CLAIM, laterBy, PREPARED, rows, transaction } from '../../testing/samples.ts';
import { givenUp, plan, step, warming } from '../testing/before-fence.ts';

test('I1: a row that names an activation nobody here issued is held', () => {
  const decision = step({ rows: seen(rows(7, 'act-stranger')), holder: { issued: false, found: unknown('not read') } });
  assert.match(
    decision.kind === 'wait' ? decision.what : '',
    /act-stranger, an activation that this fleet did not issue/,
  );
  assert.equal(decision.kind === 'wait' ? decision.incident : null, 'lease-row-unexpected');
  const mine = answered(
    [{ kind: 'write-nonce', plan, nonce: 'n', readers: ['act-new'] }, 'written'],
    [{ kind: 'echo', plan, activation: 'act-new', nonce: 'n' }, true],
  );
  const gone = step({
    rows: seen(rows(7, 'act-spent')),
    holder: { issued: true, found: absent },
    claim: seen(CLAIM),
    answers: { ...PREPARED, ...mine },
  });
  assert.equal(gone.kind === 'act' ? gone.effect.kind : gone.kind, 'write-claim');
});

test('F5: a deadline that passed over a lease that somebody unknown holds is told so', () => {
  const held = { rows: seen(rows(7, 'act-newer')), holder: { issued: false, found: absent } };
  assert.equal(givenUp({ ...held, now: laterBy(1_001) }), 'lease-row-unexpected');
});

test('I9: where a deployment is refused a restart waits and says on what: a foreign claim, stores that differ', () => {
  const restart = transaction(warming.state, { request: { kind: 'continuity', cause: 'died' } });
  const [{ journal: one }, { journal: other }] = [rows(4, 'act-old'), rows(5, null)];
  assert.ok(one !== undefined && other !== undefined);
  const cases = [
    ['foreign-claim', { claim: seen({ ...CLAIM, fleet: 'elsewhere' }) }],
    ['lease-row-unexpected', { rows: seen({ one, other }) }],
  ] as const;
  for (const [code, more] of cases) {
    assert.equal(givenUp(more), code);
    const held = step(more, restart);
    assert.deepEqual(held.kind === 'wait' ? [held.incident, held.untilMs] : held, [code, null]);
  }
});
