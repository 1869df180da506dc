import assert from 'node:assert/strict';
import { test } from 'node:test';
import { absent, seen } from '@idunn/kernel';
import { alive, CANDIDATE, correlation, NEW, rows } from '../../testing/samples.ts';
import type { DeployEvidence } from '../steps/evidence.ts';
import { givenUp, old, step } from '../testing/before-fence.ts';

test('I7: a candidate that misbehaves before the fence is aborted, and nothing else stops', () => {
  const slot = (more: Partial<DeployEvidence['slots'][string]>) => ({
    'act-old': alive(old),
    'act-new': alive(CANDIDATE, more),
  });
  const said = (more: Parameters<typeof correlation>[2]) =>
    slot({ correlation: seen(correlation(NEW, 'act-new', more)) });
  const present = { state: 'warming' as const, epoch: null, sequence: 1, observedAtMs: 0, fresh: true };
  assert.equal(givenUp({ slots: slot({ process: absent }) }), 'candidate-exited');
  assert.equal(givenUp({ slots: said({ present: { ...present, epoch: 1 } }) }), 'wrote-before-lease');
  assert.equal(givenUp({ slots: said({ present: { ...present, state: 'active' } }) }), 'wrote-before-lease');
  assert.equal(givenUp({ slots: said({ present: { ...present, state: 'failed' } }) }), 'candidate-failed');
  assert.equal(
    givenUp({ slots: said({ disagreements: [{ code: 'endpoint-mismatch', detail: 'port' }] }) }),
    'endpoint-mismatch',
  );
  assert.equal(givenUp({ rows: seen(rows(5, 'act-new')) }), 'wrote-before-lease');
  assert.equal(
    givenUp({ marks: { reached: {}, receipts: {}, firstWrites: { 'act-new': { epoch: 4, atMs: 1 } } } }),
    'wrote-before-lease',
  );
});

test('I5: a correlation about an earlier activation of the incarnation counts for nothing', () => {
  const slots = {
    'act-old': alive(old),
    'act-new': alive(CANDIDATE, { correlation: seen(correlation(NEW, 'act-before')) }),
  };
  assert.equal(step({ slots }).kind, 'wait');
});
