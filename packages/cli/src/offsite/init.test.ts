import assert from 'node:assert/strict';
import { writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { test } from 'node:test';
import { answered } from '@idunn/client';
import { worksRemotely } from '../remote/reach.ts';
import { run } from '../run.ts';
import { refuseWith, stage } from '../testing/stage.ts';
import { copiedCredentials } from './bucket-access.ts';

test('a laptop reads the credentials file itself', async (t) => {
  const { environment, fleet } = await stage(t, {});
  assert.ok(worksRemotely('offsite init', ['credentialsFile']));
  const read = () => copiedCredentials(environment([]), { credentialsFile: 'key' }, false);
  const missing = await read();
  assert.match(missing.ok ? '' : missing.refusal.remedy, /on this machine/);
  await writeFile(join(fleet, 'key'), 'lines');
  assert.deepEqual(await read(), answered({ credentials: { text: 'lines' } }));
});

test('init names the format of a missing key, and promises no new backup', async (t) => {
  const bucket = 'https://s3.invalid/b';
  const schedule = { cron: '0 3 * * *', timeZone: 'UTC', keepDays: 30, nextAt: null };
  const { environment, fleet, out, err } = await stage(t, {
    'GET /v1/version': { fleet: 'test' },
    'GET /v1/offsite': refuseWith({ code: 'offsite-not-configured', reason: 'None.', remedy: 'Set it up.' }),
    'POST /v1/offsite': { bucket, schedule, lacks: [] },
  });
  const words = ['offsite', 'init', bucket, '--recipient', 'age1a'];
  assert.equal(await run(environment(words)), 3);
  assert.match(err.join(''), /< FILE with the lines AWS_ACCESS_KEY_ID=/);
  assert.equal(await run(environment([...words, '--credentials-file', join(fleet, 'key')])), 0);
  assert.match(out.join(''), /To include the latest writes, run idunn offsite backup/);
});
