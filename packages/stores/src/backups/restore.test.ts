import assert from 'node:assert/strict';
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';
import { backupContext } from './testing/site.ts';

const CODES = { ENOSPC: 'backup-no-space', EIO: 'restore-failed' };

for (const [errno, code] of Object.entries(CODES)) {
  test(`a restore that meets ${errno} before the exchange answers ${code}, and can be tried again`, async (t) => {
    const { plan, driver, lease, uploads, take } = backupContext(t);
    const photo = join(uploads, 'a.jpg');
    writeFileSync(photo, 'old');
    const { file, manifest } = await take();
    writeFileSync(photo, 'new');
    const { digest, stateSchema } = manifest;
    const request = { id: 'undo', plan, file, digest, stateSchema, epoch: 2, over: null, actor: 'ada', askedAtMs: 2 };

    t.mock.method(lease, 'exchange', () => Promise.reject(Object.assign(new Error(errno), { code: errno })), {
      times: 1,
    });
    const failed = await driver.replace(request, t.signal);
    assert.deepEqual([failed.ok || failed.refusal.code, readFileSync(photo, 'utf8')], [code, 'new']);

    assert.equal((await driver.replace(request, t.signal)).ok, true);
    assert.equal(readFileSync(photo, 'utf8'), 'old');
  });
}
