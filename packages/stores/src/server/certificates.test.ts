import assert from 'node:assert/strict';
import { mkdtempDisposable, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test } from 'node:test';
import { readRootCertificates } from './certificates.ts';

const pem = (kind: string): string => `-----BEGIN ${kind}-----\nTUlJ+/==\n-----END ${kind}-----\n`;

test('only the certificates of sslrootcert are passed on, and nothing of what is no file', async () => {
  await using work = await mkdtempDisposable(join(tmpdir(), 'idunn-roots-'));
  const file = join(work.path, 'roots.pem');
  await writeFile(file, `password=1\n${pem('CERTIFICATE')}${pem('PRIVATE KEY')}${pem('TRUSTED CERTIFICATE')}`);
  const read = await Promise.all([file, work.path, `${file}.missing`].map(readRootCertificates));
  assert.deepEqual(read.map(String), [pem('CERTIFICATE') + pem('TRUSTED CERTIFICATE'), '', '']);
});
