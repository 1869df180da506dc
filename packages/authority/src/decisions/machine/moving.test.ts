import assert from 'node:assert/strict';
import { test } from 'node:test';
import { seen } from '@idunn/kernel';
import { CLAIM, evidence, INCUMBENT, NEW, rows, TARGET } from '../../testing/samples.ts';
import { mayMove, moved, whyNotMoved, whyNotThere } from './moving.ts';

const free = { ...TARGET, admitted: null };
const there = { ...NEW.plan, machine: 'raven' };

test('I1: a target stays while anything of it may run', () => {
  assert.equal(mayMove(free), true);
  for (const busy of [TARGET, { ...free, stranded: INCUMBENT }, { ...free, draining: ['tx-0'] }]) {
    assert.match(whyNotMoved(evidence({ target: busy, boundTo: 'raven' }))?.remedy ?? '', /idunn move app raven/);
  }
  assert.equal(whyNotMoved(evidence()), null);
});

test('a move needs the latest state on the new machine, and a plan for that very machine', () => {
  const e = evidence({ target: free, boundTo: 'raven' });
  assert.match(whyNotThere(e, there)?.reason ?? '', /The state of app is on local/);
  assert.equal(whyNotThere({ ...e, claim: seen(CLAIM) }, there), null);
  assert.equal(whyNotThere(e, there, true), null);
  const ahead = { ...e, claim: seen(CLAIM), target: { ...free, highestEpoch: 7 } };
  assert.match(whyNotThere(ahead, there)?.reason ?? '', /has an older one/);
  assert.equal(whyNotThere({ ...ahead, rows: seen(rows(8, null)) }, there), null);
  assert.equal(whyNotThere({ ...e, target: { ...free, highestEpoch: 0 } }, there), null);
  assert.equal(whyNotThere({ ...e, claim: seen(CLAIM) }, NEW.plan)?.code, 'machine-changed');
});

test('a target that moves keeps no release of the old machine', () => {
  assert.deepEqual(moved(evidence({ target: free, boundTo: 'raven' }), there), {
    target: { machine: 'raven', retained: [], admissions: [] },
  });
  assert.deepEqual(moved(evidence({ target: free }), NEW.plan), {});
});

test('the way into or out of a cluster begins with down', () => {
  const cluster = { name: 'edge', standing: 'attached', isCluster: true } as never;
  for (const end of [{ isBoundToCluster: true as const }, { machine: cluster }])
    assert.match(whyNotMoved(evidence({ boundTo: 'raven', ...end }))?.remedy ?? '', /^Run idunn down app first/);
});
