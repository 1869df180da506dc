import assert from 'node:assert/strict';
import { test } from 'node:test';
import { namesReplacedBackup, ofFirstAttempts, whyTaken } from './kinds.ts';

const EMPTY = { kind: 'deployment', contentBytes: 0, migratedBy: [] } as const;
const FAILED = { kind: 'replaced', contentBytes: 900, afterFailure: true } as const;
const DAILY = { kind: 'scheduled', contentBytes: 0 } as const;

test('only the backups from before the first live version are folded away', () => {
  assert.deepEqual(ofFirstAttempts([FAILED, DAILY, EMPTY, FAILED, EMPTY]), [EMPTY, FAILED, EMPTY]);
  assert.deepEqual(ofFirstAttempts([FAILED, EMPTY]), [EMPTY]);
  assert.deepEqual(ofFirstAttempts([DAILY, FAILED]), []);
  assert.equal(whyTaken(FAILED), 'After a failed deployment');
});

test('a database that a restore has set aside is no backup with which to undo it', () => {
  assert.ok(namesReplacedBackup('in /b/shop_2026-01-02T03-04-05.000Z_replaced.tar.gz and /data/old'));
  assert.ok(namesReplacedBackup('in /b/shop_2026-01-02T03-04-05.000Z_replaced.parts'));
  assert.ok(!namesReplacedBackup('in the database shop_replaced_1a2b3c4d'));
});
