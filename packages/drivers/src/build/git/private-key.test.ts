import assert from 'node:assert/strict';
import { join } from 'node:path';
import { test } from 'node:test';
import { readPrivateKey } from './private-key.ts';
import { keyPair, NO_SSHD } from './testing/git-servers.ts';
import { temporary } from './testing/repository.ts';

const read = (text: string) => readPrivateKey(Buffer.from(text));

test('a key is the same however it was pasted, and what is none is named', { skip: NO_SSHD }, async (t) => {
  const root = await temporary(t);
  const { secret, half } = await keyPair(join(root, 'key'));
  const whole = read(secret);
  assert.equal('publicKey' in whole && whole.publicKey, half);
  for (const end of ['\r\n', '\n    ', ' ', '\\n']) assert.deepEqual(read(secret.trim().replaceAll('\n', end)), whole);
  assert.deepEqual(readPrivateKey(Buffer.from(`\uFEFF${secret}`, 'utf16le')), whole);

  for (const format of ['RFC4716', 'PEM', 'PKCS8']) {
    const locked = await keyPair(join(root, format), '-t', 'ecdsa', '-m', format, '-N', 'a passphrase');
    assert.deepEqual(read(locked.secret), { fault: 'it has a passphrase' }, format);
  }
  assert.deepEqual(read(half), { fault: 'it is the public half of a key' });
  assert.deepEqual(read(secret.split('\n').toSpliced(3, 1).join('\n')), { fault: 'its text is damaged' });
  assert.deepEqual(read(secret.split('\n')[0] ?? ''), { fault: 'it lacks the lines BEGIN and END of a private key' });
});
