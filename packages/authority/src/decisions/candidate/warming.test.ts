import assert from 'node:assert/strict';
import { test } from 'node:test';
import { absent, refusal, seen, unknown } from '@idunn/kernel';
import { PHASES } from '../../model/phase.ts';
import { PHASE_TABLE } from '../../model/phase-table.ts';
import { alive, CANDIDATE, correlation, FREEZE, laterBy, NEW, NOW, PREPARED } from '../../testing/samples.ts';
import { effectKey } from '../steps/effect-keys.ts';
import type { Effect } from '../steps/effects.ts';
import type { DeployEvidence } from '../steps/evidence.ts';
import { givenUp, old, step, warming } from '../testing/before-fence.ts';

test('the phase table has every phase once, in order, and reads the freeze at exactly two', () => {
  assert.deepEqual(
    PHASE_TABLE.map(({ phase }) => phase),
    [...PHASES],
  );
  assert.deepEqual(
    PHASE_TABLE.filter(({ freezeRead }) => freezeRead).map(({ phase }) => phase),
    ['sealed', 'warming'],
  );
  const lastCancellable = PHASE_TABLE.findLastIndex(({ cancellable }) => cancellable);
  assert.equal(PHASE_TABLE[lastCancellable]?.phase, 'warming');
});

test('independent effects run in parallel: first the preparations, then the checks that need them', () => {
  const asked = (answers: DeployEvidence['answers'], e: Partial<DeployEvidence> = {}): readonly string[] => {
    const decision = step({ ...e, answers });
    if (decision.kind !== 'act') return [decision.kind];
    return [decision.effect, ...(decision.beside ?? [])].map(({ kind }) => kind);
  };
  assert.deepEqual(asked({}), ['stage-route', 'open-channel', 'write-nonce', 'open-channel']);
  const standing = Object.fromEntries(Object.entries(PREPARED).filter(([key]) => !/^(echo|write-claim)/.test(key)));
  assert.deepEqual(asked(standing), ['echo', 'echo', 'write-claim']);
  assert.deepEqual(asked(standing, { freeze: seen(FREEZE) }), ['persist'], 'I8: no claim is written under a freeze');
  const { [`open-channel ${CANDIDATE.id}`]: _, ...half } = standing;
  const still = step({ answers: half, running: [`open-channel ${CANDIDATE.id}`] });
  assert.ok(still.kind === 'wait' && /the new version’s lease connection/.test(still.what));
});

test('I10: a candidate that cannot be seen is neither promoted nor given up', () => {
  const slots = {
    'act-old': alive(old),
    'act-new': alive(CANDIDATE, { process: unknown('hidepid'), correlation: seen(correlation(NEW, 'act-new')) }),
  };
  assert.equal(step({ slots }).kind, 'wait');
});

test('I10: a candidate whose manager is silent waits, and is given up at the deadline', () => {
  const process = seen({ ...CANDIDATE.observed, unanswered: 'systemd: no bus' });
  const slots = {
    'act-old': alive(old),
    'act-new': alive(CANDIDATE, { process, correlation: seen(correlation(NEW, 'act-new')) }),
  };
  const decision = step({ slots });
  assert.ok(decision.kind === 'wait' && /no bus/.test(decision.what));
  assert.equal(givenUp({ slots, now: laterBy(3_600_000) }), 'manager-unreachable');
});

test('after a reboot the activation is void and a new one is minted for the same release', () => {
  const decision = step({ now: { ...NOW, bootId: 'boot-2' } });
  assert.ok(decision.kind === 'persist' && decision.state.phase === 'activation-issued');
  assert.deepEqual(decision.state.launch, { step: 'issued', id: 'act-fresh' });
});

test('F5: stores that carry no row are told, and not an early refusal of the lease connection', () => {
  const early: Effect = { kind: 'open-channel', handle: CANDIDATE.handle };
  const refused = { ok: false, refusal: refusal('channel-not-listening', 'not yet') } as const;
  const answers = { [effectKey(early)]: { effect: early, outcome: refused, atMs: NOW.monotonicMs, attempts: 1 } };
  assert.equal(givenUp({ now: laterBy(3_600_000), rows: absent }, warming, answers), 'lease-row-unreadable');
});
