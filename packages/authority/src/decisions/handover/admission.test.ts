import assert from 'node:assert/strict';
import { test } from 'node:test';
import { seen } from '@idunn/kernel';
import { answered, HANDOVER, NEW, routeTo, rows, transaction } from '../../testing/samples.ts';
import type { Effect } from '../steps/effects.ts';
import { granted, present, receipt, serving, step } from '../testing/handover.ts';

test('I3: the fence clears only when lease and route, each read again, name the candidate', () => {
  const record = transaction({ ...HANDOVER, phase: 'route-observed' });
  const probe: Effect = { kind: 'observe-route', route: 'app', path: '/version' };
  const confirm: Effect = { kind: 'confirm', plan: NEW.subject.plan, activation: 'act-new' };
  const confirmed = (epoch: number, named: string, routed: string) =>
    step(
      {
        ...serving({ present, ready: receipt }),
        route: seen(routeTo('act-new')),
        answers: {
          ...granted,
          ...answered(
            [probe, { incarnation: NEW.subject.incarnation, status: 200, body: null }],
            [confirm, { rows: rows(epoch, named), route: routeTo(routed), report: null }],
          ),
        },
      },
      record,
    );
  assert.equal(confirmed(5, 'act-old', 'act-new').kind, 'wait');
  assert.equal(confirmed(6, 'act-new', 'act-new').kind, 'wait');
  assert.equal(confirmed(5, 'act-new', 'act-old').kind, 'wait');
  const admitted = confirmed(5, 'act-new', 'act-new');
  assert.ok(admitted.kind === 'persist' && admitted.state.phase === 'draining');
  assert.equal(admitted.target?.admitted?.document.activation, 'act-new');
  // The receipt that it was admitted on becomes durable with the admission (I4).
  const proof = admitted.extra?.[0];
  assert.ok(proof?.kind === 'ready-proof' && proof.value !== null);
  assert.deepEqual([proof.value.activation, proof.value.epoch, proof.value.receipt], ['act-new', 5, 'sha256:r']);
  assert.deepEqual(
    admitted.entered.map(({ phase }) => phase),
    ['fence-cleared', 'draining'],
  );
});
