import assert from 'node:assert/strict';
import { test } from 'node:test';
import { seen } from '@idunn/kernel';
import type { DataVersion } from '../../records/data-version.ts';
import type { TransactionRecord } from '../../records/transaction.ts';
import { evidence, NEW, OLD, TARGET, transaction } from '../../testing/samples.ts';
import type { Persist } from '../steps/decision.ts';
import { withVersion } from '../testing/data-version.ts';
import { written } from '../testing/follow.ts';
import { HOMES, REGIONAL } from '../testing/region.ts';
import { IN_STAGES } from '../testing/rollout.ts';
import { withDataVersion } from './track.ts';

const { plan, revision: live } = OLD.subject;
const intent = { digest: 'sha256:b', stateSchema: 'events-v1', epoch: 9, over: null };
const request = { kind: 'restore', file: '/backups/app.tar.gz' } as const;
const tx = transaction({ phase: 'stopping', plan, gone: true, restore: intent }, { request });

function restored(version: Partial<DataVersion>): unknown[] {
  const { extra = [] } = written(tx, withVersion(version), { 'replace-state': { keptIn: [] } });
  const record = extra.map(({ value }) => value).find((value) => value?.schema === 'idunn.data-version/v1');
  return [record?.version.revision, record?.version.lacks];
}

test('restored data lacks the commits since the last one that it has had', () => {
  const restore = { transaction: tx.id, revision: 'b', migratedBy: ['b'] };
  assert.deepEqual(restored({ migratedBy: [live, 'c', 'b', 'a'], restore }), ['b', [live, 'c']]);
});

test('I10: a restore that an older Idunn began does not take the version of an earlier restore', () => {
  const restore = { transaction: 'tx-earlier', revision: 'b', migratedBy: ['b'] };
  assert.deepEqual(restored({ restore }), [null, [live]]);
});

test('an arrival records the version that the last home sent, with what a restore has taken away', () => {
  const version = { revision: 'older', migratedBy: ['older'], lacks: [live] };
  const arrive = { kind: 'arrive', stamp: 3, subject: OLD.subject, withinMs: 900, version } as const;
  const arrival = transaction({ phase: 'planned', plan }, { request: arrive });
  const target = { ...TARGET, admitted: null, move: arrival.id };
  const { extra = [] } = written(arrival, { plans: REGIONAL, home: HOMES.moving, target, others: seen([]) });
  const record = extra.map(({ value }) => value).find((value) => value?.schema === 'idunn.data-version/v1');
  assert.deepEqual(record?.version, version);
});

test('an aborted canary leaves its one-offs’ migration in the data, unlike a candidate that never started', () => {
  const migration = { step: 'migrated', overlap: true, keepsUnchanged: true, migrations: [0], tookMs: null };
  const e = evidence(withVersion({ revision: live, migratedBy: [live] }));
  function migratedBy(change: object): unknown {
    const state = { phase: 'aborting', subject: NEW.subject };
    const aborting = { ...IN_STAGES, state, migration, ...change } as unknown as TransactionRecord;
    const ended = withDataVersion(aborting, e, { kind: 'persist', result: { outcome: 'aborted' } } as Persist);
    assert.ok(ended.kind === 'persist');
    const record = ended.extra?.map(({ value }) => value).find((value) => value?.schema === 'idunn.data-version/v1');
    return record?.version.migratedBy;
  }
  assert.deepEqual(migratedBy({}), [NEW.subject.revision, live]);
  assert.equal(migratedBy({ staging: 'skipped' }), undefined);
});
