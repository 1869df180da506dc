import assert from 'node:assert/strict';
import { test } from 'node:test';
import { pinnedRef } from '@idunn/release';
import { DEFAULT_CAPABILITIES } from '../../ports/capabilities.ts';
import type { TransactionRecord } from '../../records/transaction.ts';
import { answered, evidence, NEW, OLD, transaction } from '../../testing/samples.ts';
import { decide } from '../decide.ts';
import type { DeployEvidence } from '../steps/evidence.ts';

const sealed = transaction({ phase: 'sealed', plan: NEW.subject.plan, subject: NEW.subject });

function stepFor(request: TransactionRecord['request']): string | undefined {
  const decision = decide(
    { ...sealed, request },
    evidence({ capabilities: { ...DEFAULT_CAPABILITIES, replays: true } }),
  );
  return decision.kind === 'act' ? decision.effect.kind : decision.kind === 'persist' ? decision.entered[0]?.note : '';
}

test('only a new build on the same data is tried with real requests', () => {
  assert.equal(stepFor({ kind: 'up', ref: null }), 'replay');
  assert.equal(stepFor({ kind: 'up', ref: pinnedRef(OLD.plan) }), undefined, 'a restart with new settings');
  assert.equal(stepFor({ kind: 'rollback', to: null }), undefined);
  assert.match(stepFor({ kind: 'up', ref: null, newState: true }) ?? '', /not tried/);
});

const live = { plan: OLD.subject.plan, release: OLD.subject.release };
const REPLAY = { kind: 'replay', subject: NEW.subject, live, migrations: [], from: undefined } as const;
const REHEARSE = { kind: 'rehearse', subject: NEW.subject } as const;

function withRehearsal(more: Partial<DeployEvidence>) {
  const plan = { ...NEW.plan, rehearsal: { timeoutMs: 30_000, copyLimitBytes: 1 } };
  const plans = { ...evidence().plans, [NEW.subject.plan]: plan };
  const capabilities = { ...DEFAULT_CAPABILITIES, replays: true };
  const decision = decide(
    { ...sealed, request: { kind: 'up', ref: null } },
    evidence({ capabilities, plans, ...more }),
  );
  if (decision.kind === 'act') return decision.effect;
  return decision.kind === 'wait' ? decision.what : decision.kind;
}

test('the replay begins beside the rehearsal, and the deployment waits for both', () => {
  assert.deepEqual(withRehearsal({}), { ...REPLAY, isEarly: true });
  assert.partialDeepStrictEqual(withRehearsal({ running: ['replay'] }), REHEARSE);
  const replayed = answered([REPLAY, { note: 'tried', warnings: [] }]);
  assert.match(JSON.stringify(withRehearsal({ running: ['rehearse'], answers: replayed })), /the rehearsal on a copy/);
  const rehearsed = answered([REHEARSE, { tookMs: 1 }]);
  assert.equal(withRehearsal({ running: ['replay'], answers: rehearsed }), 'real requests on a copy');
  assert.equal(withRehearsal({ answers: { ...replayed, ...rehearsed } }), 'persist');
});

test('without room, the replay follows the rehearsal', () => {
  assert.partialDeepStrictEqual(withRehearsal({ answers: answered([REPLAY, 'postponed']) }), REHEARSE);
  assert.deepEqual(withRehearsal({ answers: answered([REPLAY, 'postponed'], [REHEARSE, { tookMs: 1 }]) }), REPLAY);
});
