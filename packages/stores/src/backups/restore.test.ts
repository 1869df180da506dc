import assert from 'node:assert/strict';
import { readFileSync, renameSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { type TestContext, test } from 'node:test';
import { refusal, refused } from '@idunn/kernel';
import { INCOMING } from '../sqlite-lease/exchange.ts';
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

/** A photo that has changed since its backup, and the request to restore that backup. */
async function withChangedPhoto(t: TestContext) {
  const site = backupContext(t);
  const photo = join(site.uploads, 'a.jpg');
  writeFileSync(photo, 'old');
  const { file, manifest } = await site.take();
  writeFileSync(photo, 'new');
  const { digest, stateSchema } = manifest;
  const asked = { id: 'undo', epoch: 2, over: null, actor: 'ada', askedAtMs: 2 };
  const restore = async () => {
    const replaced = await site.driver.replace({ ...asked, plan: site.plan, file, digest, stateSchema }, t.signal);
    return [replaced.ok || replaced.refusal.code, readFileSync(photo, 'utf8')];
  };
  return { ...site, restore };
}

for (const { what, exchange, code } of FAILURES) {
  test(`a restore that meets ${what} before the exchange answers ${code}, and can be tried again`, async (t) => {
    const { lease, restore } = await withChangedPhoto(t);
    t.mock.method(lease, 'exchange', exchange, { times: 1 });
    assert.deepEqual(await restore(), [code, 'new']);
    assert.deepEqual(await restore(), [true, 'old']);
  });
}

test('I10: a restore whose disk fills up during the exchange stays unfinished', async (t) => {
  const { root, lease, restore } = await withChangedPhoto(t);
  const beginExchange = async () => {
    renameSync(join(root, INCOMING), join(root, '.idunn-restoring'));
    throw new Error('ENOSPC: no space left on device, mkdir');
  };
  t.mock.method(lease, 'exchange', beginExchange, { times: 1 });
  assert.deepEqual(await restore(), ['restore-unfinished', 'new']);
  assert.deepEqual(await restore(), [true, 'old']);
});
