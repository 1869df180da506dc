import assert from 'node:assert/strict';
import { test } from 'node:test';
import { seen, unknown } from '@idunn/kernel';
import { alive, answered, CANDIDATE, correlation, NEW } from '../../testing/samples.ts';
import type { ActivationEvidence } from '../steps/evidence.ts';
import { old } from '../testing/before-fence.ts';
import { inStage, polled, pollIn } from '../testing/rollout.ts';

const slotsWith = (said: ActivationEvidence['correlation']) => ({
  slots: { 'act-old': alive(old), 'act-new': alive(CANDIDATE, { correlation: said }) },
});

test('I4: without the observer a candidate keeps the share that it has, and gets none', () => {
  const away = slotsWith(unknown('its link is down'));
  assert.equal(pollIn(inStage({}, { ...away, ...polled(1_000) })).order?.percent, 10);
  const waiting = inStage({}, away);
  assert.ok(waiting.kind === 'wait' && /observer/.test(waiting.what));
});

test('I4: a candidate whose presence has gone stale loses its share, and an incident says so', () => {
  const present = { state: 'warming', epoch: null, sequence: 1, observedAtMs: 0, fresh: false } as const;
  const stale = slotsWith(seen(correlation(NEW, 'act-new', { present })));
  const end = pollIn(inStage({}, { ...stale, ...polled(1_000) }));
  assert.equal(end.order, null);
  const waiting = inStage({}, { ...stale, answers: answered([end, null]) });
  assert.ok(waiting.kind === 'wait' && waiting.incident === 'rollout-stalled');
});

test('I4: a share of clients needs Ready, where one of reads needs only the relayed warming', () => {
  assert.deepEqual([inStage({ shareOf: 'clients' }).kind, inStage({ shareOf: 'reads' }).kind], ['wait', 'act']);
});
