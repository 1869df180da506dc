import assert from 'node:assert/strict';
import { test } from 'node:test';
import { type Code, refusal } from '@idunn/kernel';
import type { StateOf } from '../../records/transaction.ts';
import { CANDIDATE, laterBy, NEW, transaction } from '../../testing/samples.ts';
import { follow, refusedWith } from '../testing/follow.ts';
import { SHARE_TERM_MS } from './window.ts';

const aborting = (code: Code, more: Partial<StateOf<'aborting'>> = {}) => {
  const remains = { subject: NEW.subject, launch: CANDIDATE, gone: false, withdraw: null };
  const state = { phase: 'aborting', outcome: 'aborted', why: refusal(code, 'no'), ...remains, ...more } as const;
  return transaction(state, { staging: 'promoting' });
};
const kinds = (...given: Parameters<typeof follow>) => follow(...given).asked.map((key) => key.split(' ')[0]);

test('I7: the share ends first, and the incumbent goes on before the candidate drains', () => {
  const withdraw = { activation: 'act-old', requestId: 'req-1' };
  const asked = kinds(aborting('phase-deadline', { withdraw }), {}, { 'open-requests': 0 });
  assert.deepEqual(asked, ['share', 'withdraw', 'release-route', 'open-requests', 'end-process']);
});

test('I1: a candidate that writes without a lease gets no time to drain', () => {
  assert.deepEqual(kinds(aborting('wrote-before-lease')), ['share', 'end-process']);
});

test('I3: a silent router keeps no candidate alive, and the next command waits until the share has lapsed', () => {
  const answers = refusedWith({ kind: 'share', route: 'app', order: null }, 'router-unreachable');
  assert.deepEqual(kinds(aborting('rollout-broken'), { answers }), ['end-process']);
  const gone = aborting('rollout-broken', { gone: true });
  assert.equal(follow(gone, { answers }).decision.kind, 'wait');
  assert.equal(follow(gone, { answers, now: laterBy(SHARE_TERM_MS) }).decision.kind, 'persist');
});
