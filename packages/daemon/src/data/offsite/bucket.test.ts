import assert from 'node:assert/strict';
import { randomBytes } from 'node:crypto';
import { createReadStream } from 'node:fs';
import { mkdtemp, readdir, readFile, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test } from 'node:test';
import { type Outcome, ok } from '@idunn/kernel';
import { NO_MINIO, s3Error, startMinio, startProxy } from '@idunn/replication/testing';
import { generateX25519Identity, identityToRecipient } from 'age-encryption';
import { digestOfStream, OffsiteBucket } from './bucket.ts';

const OBJECT = 'main-1/web-1/shop_2027-01-01T00-00-00.000Z_manual.tar.gz.age';
const codeOf = (outcome: Outcome<unknown>): string => (outcome.ok ? 'ok' : outcome.refusal.code);

test('a store without conditional writes takes a backup, which comes back whole or not at all', {
  skip: NO_MINIO,
}, async (t) => {
  const minio = await startMinio(t);
  const work = await mkdtemp(join(tmpdir(), 'off site-'));
  t.after(() => rm(work, { recursive: true }));
  let cutBytes = 0;
  const url = await startProxy(t, minio.port, async ({ method, url: path, headers, pass }) => {
    // As Backblaze B2 answers.
    if ('if-match' in headers || 'if-none-match' in headers) return s3Error(501, 'NotImplemented');
    const answer = await pass();
    if (cutBytes === 0 || method !== 'GET' || !path.includes('.age?x-id=GetObject')) return answer;
    return { status: 200, body: answer.body?.slice(0, -cutBytes) ?? '' };
  });
  const [key, otherKey] = [await generateX25519Identity(), await generateX25519Identity()];
  const recipients = [await identityToRecipient(key)];
  const content = randomBytes(9 * 2 ** 20);
  const [file, back] = [join(work, 'file'), join(work, 'back')];
  await writeFile(file, content);
  const { signal } = new AbortController();

  const used = await OffsiteBucket.use({ url: `${url}/idunn/prefix`, credentials: minio.key }, async (bucket) => {
    assert.equal(codeOf(await bucket.test()), 'ok');
    function upload(from: string, bytes: number) {
      async function* read() {
        yield* createReadStream(from);
      }
      return bucket.upload({ read, bytes }, OBJECT, recipients, signal);
    }
    assert.equal(codeOf(await upload(join(work, 'missing'), 1)), 'bucket-upload-failed');
    assert.equal(codeOf(await upload(file, content.length + 1)), 'offsite-failed');
    assert.deepEqual(await bucket.list(), ok([]));
    const uploaded = await upload(file, content.length);
    const fileKey = uploaded.ok ? uploaded.value : assert.fail(uploaded.refusal.reason);
    assert.deepEqual(await bucket.digestOf(OBJECT, fileKey), ok(await digestOfStream(createReadStream(file))));
    assert.equal(codeOf(await bucket.digestOf(`${OBJECT}.gone`, fileKey)), 'offsite-backup-missing');
    const listed = await bucket.list('main-1');
    const stored = (listed.ok && listed.value[0]) || assert.fail();

    assert.equal(codeOf(await bucket.download(stored, [otherKey], back)), 'offsite-key-unusable');
    // Exactly the last chunk of the format.
    cutBytes = 65_536 + 16;
    assert.equal(codeOf(await bucket.download(stored, [key], back)), 'offsite-failed');
    assert.equal(codeOf(await bucket.digestOf(OBJECT, fileKey)), 'offsite-failed');
    assert.deepEqual(await readdir(work), ['file']);
    cutBytes = 0;
    return bucket.download(stored, [otherKey, key], back);
  });
  assert.equal(codeOf(used), 'ok');
  assert.ok(content.equals(await readFile(back)));
});
