import assert from 'node:assert/strict';
import { chmodSync, mkdtempSync, rmSync, symlinkSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test } from 'node:test';
import { ok } from '@idunn/kernel';
import { credentialsText, parseCredentials, readCredentialsFile } from './credentials.ts';
import { parseBucketUrl } from './location.ts';
import { bucketPolicy } from './policy.ts';
import { readKey } from './settings.ts';

const R2 = `${'0123456789abcdef'.repeat(2)}.r2.cloudflarestorage.com`;
const AWS = 'https://s3.eu-central-1.amazonaws.com';

test('a URL is read as its provider shows it', () => {
  const cases = {
    ' https://s3.example.org/acme/ \n': 'https://s3.example.org acme  us-east-1 path',
    's3.example.org:9000/acme/a/b?region=garage': 'https://s3.example.org:9000 acme a/b/ garage path',
    'https://acme.s3.eu-central-1.amazonaws.com/fra': `${AWS} acme fra/ eu-central-1 host`,
    'https://s3.eu-central-1.amazonaws.com/acme': `${AWS} acme  eu-central-1 host`,
    'https://acme.example.s3.eu-central-1.amazonaws.com': `${AWS} acme.example  eu-central-1 path`,
    'https://s3-logs.s3.amazonaws.com': 'https://s3.us-east-1.amazonaws.com s3-logs  us-east-1 host',
    'https://acme.s3.amazonaws.com?region=eu-central-1': `${AWS} acme  eu-central-1 host`,
    's3://acme/fra?region=eu-central-1': `${AWS} acme fra/ eu-central-1 host`,
    'console.aws.amazon.com/s3/buckets/acme?region=eu-central-1&tab=x': `${AWS} acme  eu-central-1 host`,
    [`https://${R2}/acme`]: `https://${R2} acme  auto path`,
    [`https://acme.${R2}`]: `https://${R2} acme  auto path`,
    'acme.fsn1.your-objectstorage.com': 'https://fsn1.your-objectstorage.com acme  fsn1 path',
    'https://fsn1.your-objectstorage.com/acme': 'https://fsn1.your-objectstorage.com acme  fsn1 path',
    'https://acme.s3.fr-par.scw.cloud': 'https://s3.fr-par.scw.cloud acme  fr-par path',
    'http://10.0.0.5:9000/acme': 'http://10.0.0.5:9000 acme  us-east-1 path',
    'http://[fd00::1]:9000/acme': 'http://[fd00::1]:9000 acme  us-east-1 path',
    'http://minio:9000/acme': 'http://minio:9000 acme  us-east-1 path',
  };
  for (const [url, expected] of Object.entries(cases)) {
    const read = parseBucketUrl(url);
    assert.ok(read.ok, url);
    const { endpoint, bucket, prefix, signingRegion, pathStyle } = read.value;
    assert.equal([endpoint, bucket, prefix, signingRegion, pathStyle ? 'path' : 'host'].join(' '), expected);
  }
});

test('a URL that cannot be meant is refused, and a key in it is not repeated', () => {
  const cases = {
    'https://s3.example.org': /names no bucket: add its name, as in https:\/\/s3.example.org\/NAME/,
    'http://s3.example.org/acme': /no private address: use https/,
    'http://172.32.0.1/acme': /no private address/,
    's3://acme': /\?region=/,
    'ftp://s3.example.org/acme': /begins with ftp:/,
    'https://id:hush@s3.example.org/acme': /holds a key/,
    'https://id:hush/hush@s3.example.org/acme': /cannot be read/,
    'https://s3.example.org/acme?X-Amz-Signature=hush': /only region is known/,
    'https://s3.example.org/my bucket': /in its path/,
    '': /cannot be read/,
  };
  for (const [url, expected] of Object.entries(cases)) {
    const read = parseBucketUrl(url);
    assert.ok(!read.ok, url);
    assert.match(read.refusal.reason, expected);
    assert.doesNotMatch(read.refusal.reason, /hush/);
  }
});

const KEY = { accessKeyId: 'AKID', secretAccessKey: 'se/c+r=et#1' };

test('credentials are read as people save them', () => {
  const secret = KEY.secretAccessKey;
  const lines = `AWS_ACCESS_KEY_ID=AKID\r\nAWS_SECRET_ACCESS_KEY=${secret}\r\n`;
  const texts = [
    credentialsText(KEY),
    `\uFEFF${lines}`,
    Buffer.from(`\uFEFF${lines}`, 'utf16le'),
    `# AWS_ACCESS_KEY_ID=old\nexport AWS_ACCESS_KEY_ID='AKID' # ours\nexport AWS_SECRET_ACCESS_KEY="${secret}"`,
    `[other]\naws_access_key_id = no\n\n[default]\naws_access_key_id = AKID\naws_secret_access_key = ${secret}\n`,
    `[profile idunn]\naccess_key = AKID ; ours\nsecret_key = ${secret}\n`,
    `Access Key ID: AKID\nSecret Access Key: ${secret}`,
    `\uFEFFAccess key ID,Secret access key\r\nAKID,${secret}\r\n`,
  ];
  for (const text of texts) assert.deepEqual(parseCredentials(text), ok(KEY), String(text));
  const temporary = { ...KEY, sessionToken: 'token' };
  assert.deepEqual(parseCredentials(credentialsText(temporary)), ok(temporary));
});

test('credentials that lack a part, or are unclear, are refused without a byte of them', () => {
  const cases = {
    hush: 'has no AWS_ACCESS_KEY_ID',
    'AWS_ACCESS_KEY_ID=hush\nAWS_SECRET_ACCESS_KEY=': 'has no AWS_SECRET_ACCESS_KEY',
    '[a]\naccess_key=hush\n[b]\nsecret_key=hush': 'has several profiles, and none is [default]',
    'access_key=“hush”\nsecret_key=hush': 'has a space or an unusual character in AWS_ACCESS_KEY_ID',
  };
  for (const [text, expected] of Object.entries(cases)) {
    const read = parseCredentials(text);
    assert.equal(read.ok || read.refusal.reason, `The text ${expected}.`);
    assert.match(read.ok ? '' : read.refusal.remedy, /^Give the key as two lines/);
  }
});

test('a credentials file may be behind a link, and must be private', async (t) => {
  const directory = mkdtempSync(join(tmpdir(), 'bucket key-'));
  t.after(() => rmSync(directory, { recursive: true }));
  const [file, link] = [join(directory, 'key'), join(directory, 'link')];
  writeFileSync(file, credentialsText(KEY), { mode: 0o600 });
  symlinkSync(file, link);
  assert.deepEqual(await readKey({ url: '', credentials: { file: link } }), ok(KEY));
  chmodSync(file, 0o640);
  const open = await readCredentialsFile(file);
  assert.equal(open.ok || open.refusal.remedy, `Run: chmod 600 '${file}'`);
  const missing = await readCredentialsFile(join(directory, 'none'));
  assert.equal(missing.ok || missing.refusal.code, 'bucket-credentials-unusable');
});

test('the policy reaches only the objects beneath the prefix', () => {
  const location = parseBucketUrl(`${AWS}/acme/fra`);
  assert.ok(location.ok);
  assert.deepEqual(bucketPolicy(location.value).match(/arn:[^"]+/g), ['arn:aws:s3:::acme', 'arn:aws:s3:::acme/fra/*']);
});
