import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { NamedPolicy } from '@idunn/config';
import { ok, refusal, refused, seen, unknown } from '@idunn/kernel';
import { decideBy } from '../steps/steps.ts';
import { type PermitContext, passPermit } from './permit.ts';
import { policyUnreadable, type TrustVerdict, verdictOf } from './trust.ts';

const bare: NamedPolicy = { name: 'web', digest: 'sha256:0', trust: undefined };
const policy = (lapsed: 'keep' | 'stop'): NamedPolicy => ({ ...bare, trust: { lapsed } });
const why = refusal('publisher-untrusted', 'Nobody signed it.');
const UNREADABLE: TrustVerdict = { kind: 'unknown', why: policyUnreadable('line 3.') };

function passing(verdict: TrustVerdict | null, purpose: 'deploy' | 'restart', stages?: object): string {
  const subject = { build: 'sha256:b', plan: 'sha256:p', release: 'sha256:r' };
  const tx = { state: { phase: 'warming' }, staging: stages && 'stages' };
  const e = { now: { monotonicMs: 0 }, trust: verdict ? { plan: subject.plan, verdict } : undefined, rollout: stages };
  return decideBy(passPermit({ tx, e, subject } as unknown as PermitContext, purpose))?.kind ?? 'passes';
}

test('I9: a deployment needs a pass, and a restart ends only under lapsed = "stop"', () => {
  for (const [verdict, expected] of [
    [verdictOf(bare, ok({})), ['passes', 'passes']],
    [verdictOf(policy('stop'), ok({})), ['passes', 'passes']],
    [verdictOf(null, refused(why)), ['failure', 'passes']],
    [verdictOf(policy('keep'), refused(why)), ['failure', 'passes']],
    [verdictOf(policy('stop'), refused(why)), ['failure', 'failure']],
    [verdictOf(policy('stop'), refused(refusal('trust-unjudged', 'The root is gone.'))), ['failure', 'passes']],
    [UNREADABLE, ['failure', 'passes']],
  ] as const) {
    assert.deepEqual([passing(verdict, 'deploy'), passing(verdict, 'restart')], expected, JSON.stringify(verdict));
  }
});

test('I10: unreadable trust evidence pauses a rollout, and a refusal ends it', () => {
  assert.equal(passing(UNREADABLE, 'deploy', { policy: seen(bare) }), 'wait');
  assert.equal(passing(UNREADABLE, 'deploy', { policy: unknown('line 3.') }), 'passes');
  assert.equal(passing(verdictOf(policy('keep'), refused(why)), 'deploy', { policy: seen(bare) }), 'failure');
});
