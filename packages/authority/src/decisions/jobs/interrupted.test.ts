import assert from 'node:assert/strict';
import { test } from 'node:test';
import { OUTLINE } from '@idunn/config/testing';
import type { TransactionRecord } from '../../records/transaction.ts';
import { evidence, NEW, OLD, transaction } from '../../testing/samples.ts';
import type { DeployEvidence } from '../steps/evidence.ts';
import { awaitJobs, interruptedJobs, JOB_WAIT_MS } from './interrupted.ts';

const services = [{ name: 'web' }, { name: 'worker' }, { name: 'migrate', isOneOff: true }];
const launch = { ...OLD.plan.launch, manager: { ...OUTLINE.contract, services } };
const runningJobs = ['web', 'worker', 'migrate', 'tools'].map((name) => ({ job: `in-${name}`, processType: name }));
const base = evidence();
const e = { ...base, runningJobs, plans: { [OLD.subject.plan]: { ...OLD.plan, launch } } } as unknown as DeployEvidence;
const sealed = transaction({ phase: 'sealed', plan: NEW.subject.plan, subject: NEW.subject });
const replacing = (replaced: string[], keepsUnchanged: boolean) =>
  ({
    ...sealed,
    migration: { keepsUnchanged, database: { containers: { replaced } } },
  }) as unknown as TransactionRecord;

test('only a job in a container that keeps running is spared', () => {
  assert.deepEqual(interruptedJobs(replacing(['web'], true), e), ['in-web', 'in-migrate', 'in-tools']);
  assert.equal(interruptedJobs(replacing(['web'], false), e).length, 4);
  assert.equal(interruptedJobs(sealed, e).length, 4);
});

test('a deployment waits for a job that it would interrupt, and only within the bound', () => {
  const waits = (tx: TransactionRecord, afterMs: number): boolean => {
    const now = { ...e.now, monotonicMs: sealed.clock.startedAt.monotonicMs + afterMs };
    return !awaitJobs(tx, { ...e, now, runningJobs: runningJobs.slice(0, 1) }).next().done;
  };
  assert.equal(waits(replacing(['web'], true), JOB_WAIT_MS - 1), true);
  assert.equal(waits(replacing(['web'], true), JOB_WAIT_MS + 1), false);
  assert.equal(waits(replacing(['worker'], true), 0), false);
});
