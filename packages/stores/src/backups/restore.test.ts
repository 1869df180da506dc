import assert from 'node:assert/strict';
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';
import { refusal, refused } from '@idunn/kernel';
import { backupContext } from './testing/site.ts';

const FAILURES = [
  {
    what: 'no room for the owner claim',
    exchange: async () => refused(refusal('claim-not-written', 'ENOSPC: no space left on device, write')),
    code: 'backup-no-space',
  },
  {
    what: 'no room for a copy',
    exchange: () => Promise.reject(new Error('cp: error writing: No space left on device')),
    code: 'backup-no-space',
  },
  {
    what: 'a broken disk',
    exchange: () => Promise.reject(new Error('EIO: i/o error, rename')),
    code: 'restore-failed',
  },
];

for (const { what, exchange, code } of FAILURES) {
  test(`a restore that meets ${what} before the exchange answers ${code}, and can be tried again`, async (t) => {
    const { plan, driver, lease, uploads, take } = backupContext(t);
    const photo = join(uploads, 'a.jpg');
    writeFileSync(photo, 'old');
    const { file, manifest } = await take();
    writeFileSync(photo, 'new');
    const { digest, stateSchema } = manifest;
    const request = { id: 'undo', plan, file, digest, stateSchema, epoch: 2, over: null, actor: 'ada', askedAtMs: 2 };

    t.mock.method(lease, 'exchange', exchange, { times: 1 });
    const failed = await driver.replace(request, t.signal);
    assert.deepEqual([failed.ok || failed.refusal.code, readFileSync(photo, 'utf8')], [code, 'new']);

    assert.equal((await driver.replace(request, t.signal)).ok, true);
    assert.equal(readFileSync(photo, 'utf8'), 'old');
  });
}
