import assert from 'node:assert/strict';
import { test } from 'node:test';
import { type Digest, digestBytes } from '@idunn/kernel';
import type { ContractVerdict } from '@idunn/release';
import type { TransactionRecord } from '../../records/transaction.ts';
import { answered, evidence, laterBy, NEW, OLD, transaction } from '../../testing/samples.ts';
import type { DeployEvidence } from '../steps/evidence.ts';
import { decideBy } from '../steps/steps.ts';
import { passContracts } from './contracts.ts';

const { subject } = NEW;
const pair = digestBytes('pair');
const UP = { kind: 'up', ref: null } as const;
const contracts = [{ id: 'api', kind: 'openapi', artifact: 'app', path: '' }];
const plans = { [subject.plan]: NEW.plan, [OLD.subject.plan]: { ...OLD.plan, contracts } };

function step(request: TransactionRecord['request'], more: Partial<DeployEvidence> = {}) {
  const tx = transaction({ phase: 'sealed', plan: subject.plan, subject }, { request });
  const next = decideBy(passContracts(tx, evidence({ plans, ...more }), subject));
  if (typeof next !== 'object') return next;
  return next.kind === 'failure' ? `${next.why.code}: ${next.why.remedy}` : next.kind;
}

function judged(verdicts: ContractVerdict['verdict'][], allowed: Digest | null = null): Partial<DeployEvidence> {
  const all = verdicts.map((verdict, index) => ({ id: `api-${index}`, verdict, because: '', words: [] }));
  const effect = { kind: 'compare-contracts', old: OLD.subject.incarnation, subject, allowed } as const;
  return { answers: answered([effect, { pair, verdicts: all }]) };
}

test('only an up or a rollback away from a build with contracts compares anything', () => {
  assert.equal(step(UP), 'act');
  assert.equal(step({ kind: 'restart' }), undefined);
  assert.equal(step(UP, { plans: { ...plans, [OLD.subject.plan]: OLD.plan } }), undefined);
});

test('one breaking document decides the code, and the remedy of a rollback is a whole command', () => {
  assert.match(step(UP, judged(['compatible', 'unknown'])) ?? '', /^contract-uncomparable/);
  const whole = new RegExp(`^contract-breaking.* idunn rollback \\S+ --to [0-9a-f]{12} --allow-breaking ${pair}$`);
  assert.match(step({ kind: 'rollback', to: null }, judged(['unknown', 'breaking'])) ?? '', whole);
  assert.match(step({ ...UP, allowBreaking: pair }, judged(['unknown'], pair)) ?? '', /allowed sha256:/);
});

test('a verdict outlasts the deadline, and a comparison does not', () => {
  const now = laterBy(86_400_000);
  assert.equal(step(UP, { ...judged(['compatible']), now }), 'compatible contracts: api-0');
  assert.match(step(UP, { now }) ?? '', /^phase-deadline/);
});
