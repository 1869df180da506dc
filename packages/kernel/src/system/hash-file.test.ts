import assert from 'node:assert/strict';
import { createHash, randomBytes } from 'node:crypto';
import { mkdtempDisposable, symlink, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test } from 'node:test';
import { digestBytes } from '../digest.ts';
import { hashFile } from './hash-file.ts';
import { ON_WINDOWS } from './platform.ts';

test('a file of any size is hashed whole, and through a link only on request', { skip: ON_WINDOWS }, async () => {
  await using directory = await mkdtempDisposable(join(tmpdir(), 'idunn-hash-'));
  const [file, link] = [join(directory.path, 'file'), join(directory.path, 'link')];
  await symlink(file, link);
  for (const content of [randomBytes(10), randomBytes(600_000)]) {
    await writeFile(file, content);
    const hash = await hashFile(link, createHash('sha256'), { followsLink: true });
    assert.equal(`sha256:${hash.digest('hex')}`, digestBytes(content));
    await assert.rejects(hashFile(link, createHash('sha256'), { knownBytes: content.length }), { code: 'ELOOP' });
  }
});
