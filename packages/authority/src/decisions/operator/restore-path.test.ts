import assert from 'node:assert/strict';
import { test } from 'node:test';
import { absent, fileWithPath } from '@idunn/kernel';
import { OLD, TARGET, transaction } from '../../testing/samples.ts';
import { withVersion } from '../testing/data-version.ts';
import { follow, written } from '../testing/follow.ts';
import { mixesVersions } from './restore-path.ts';

const { plan, revision: live } = OLD.subject;
const request = { kind: 'restore', file: fileWithPath('/backups/app.tar.gz', 'uploads/a.jpg') } as const;

test('a service that has never run here gets no single path, and nothing is unpacked for it', () => {
  const { asked, decision } = follow(transaction({ phase: 'planned' }, { request }), {
    target: { ...TARGET, admitted: null },
  });
  assert.ok(decision.kind === 'persist');
  assert.deepEqual([asked, decision.result?.refusal?.code], [[], 'backup-not-accepted']);
});

test('the stop names the path, and records no version for plain files', () => {
  const backup = { digest: 'sha256:b', takenAt: 'noon', stateSchema: 'events-v1', epoch: 2 };
  const planned = transaction({ phase: 'planned', plan }, { request });
  const { entered, restore } = written(planned, { claim: absent }, { 'verify-backup': backup });
  assert.deepEqual([entered[0]?.note, restore], ['to restore uploads/a.jpg from the backup of noon', undefined]);
});

test('a database mixes versions unless it has the commit and the migrations of the present data', () => {
  const records = { target: TARGET, ...withVersion({ revision: live, migratedBy: [live] }) };
  const same = { revision: live, migratedBy: [live] };
  const others = [{ revision: 'a' }, { migratedBy: ['later'] }, { migratedBy: [] }, { afterFailure: true }] as const;
  assert.deepEqual([mixesVersions(records, {}), mixesVersions(records, same)], [false, false]);
  for (const other of others) assert.ok(mixesVersions(records, { ...same, ...other }), JSON.stringify(other));
});
