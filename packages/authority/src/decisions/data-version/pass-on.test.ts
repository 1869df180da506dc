import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { DataVersion } from '../../records/data-version.ts';
import type { Migration } from '../../records/migration.ts';
import type { TargetRecord } from '../../records/target.ts';
import { NEW, OLD, TARGET, transaction } from '../../testing/samples.ts';
import { firstEpochOf } from '../region/home.ts';
import { REGIONAL } from '../testing/region.ts';
import { IN_STAGES } from '../testing/rollout.ts';
import { versionOnceLive, versionToPassOn } from './pass-on.ts';
import { asOf, type DataRecords } from './version.ts';

const { plan: digest, revision: commit } = OLD.subject;

const recordsOf = (version: DataVersion, target: TargetRecord = TARGET): DataRecords => ({
  target,
  dataVersion: { schema: 'idunn.data-version/v1', target: target.target, asOf: asOf(target), version },
});

test('a machine passes on the version under its own stamp, and none from an earlier stay', () => {
  const version = { revision: 'a', migratedBy: ['a'], lacks: ['b'] };
  const stopped = recordsOf(version, { ...TARGET, admitted: null, highestEpoch: firstEpochOf(2) });
  assert.deepEqual(versionToPassOn(stopped, 2, null), version);
  assert.equal(versionToPassOn(stopped, 4, null), null);
});

test('a machine passes on no version while its migration may still be undone', () => {
  const version = { revision: 'a', migratedBy: ['a'], lacks: [], migration: { transaction: 'tx-2', revision: 'b' } };
  const cut = { transaction: 'tx-2', whole: true } as NonNullable<TargetRecord['cut']>;
  assert.equal(versionToPassOn(recordsOf(version, { ...TARGET, highestEpoch: firstEpochOf(2), cut }), 2, null), null);
});

test('before a rollback goes live, its version already says that a later commit has migrated the data', () => {
  const records = recordsOf({ revision: 'later', migratedBy: ['later'], lacks: [] });
  const rollback = transaction({ phase: 'planned', plan: digest }, { request: { kind: 'rollback', to: null } });
  assert.deepEqual(versionOnceLive(records, rollback, REGIONAL[digest] ?? OLD.plan), {
    revision: commit,
    migratedBy: ['later'],
  });
});

test('during a rollout, the old version’s data already has the migrations of the canary', () => {
  const target = { ...TARGET, highestEpoch: firstEpochOf(2) };
  const records = recordsOf({ revision: commit, migratedBy: [commit], lacks: [] }, target);
  const migratedBy = (change: Partial<Migration>, tx = IN_STAGES) => {
    const migration = { step: 'migrated', overlap: true, migrations: [0], tookMs: null, ...change } as Migration;
    return versionToPassOn(records, 2, { ...tx, migration })?.migratedBy;
  };
  const both = [NEW.subject.revision, commit];
  assert.deepEqual(migratedBy({ tookMs: 40 }), both, 'a program that ran before the stages');
  assert.deepEqual(migratedBy({ keepsUnchanged: true }), both, 'one-offs that run as the canary starts');
  assert.deepEqual(migratedBy({ keepsUnchanged: true }, { ...IN_STAGES, staging: 'skipped' }), [commit]);
  assert.deepEqual(migratedBy({ step: 'backed-up' }), [commit]);
});
