import assert from 'node:assert/strict';
import { chmod, mkdtemp, readFile, readlink, rm, stat, symlink } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test } from 'node:test';
import { absent } from '@idunn/kernel';
import { fileEntry } from './file-entry.ts';

const adopt = async (file: string, text: string) =>
  (await fileEntry('policy/web', file, async () => absent)).replace(text);

test('an adopted policy keeps its symlink and its mode', async (t) => {
  const root = await mkdtemp(join(tmpdir(), 'idunn-policy-'));
  t.after(() => rm(root, { recursive: true }));
  const [link, file] = [join(root, 'web.toml'), join(root, 'checkout/web.toml')];
  const found = async () => [await readFile(file, 'utf8'), (await stat(file)).mode & 0o777];
  assert.ok(await adopt(file, 'old'));
  assert.deepEqual(await found(), ['old', 0o644]);
  await chmod(file, 0o440);
  await symlink(file, link);
  assert.ok(await adopt(link, 'new'));
  assert.deepEqual([await readlink(link), ...(await found())], [file, 'new', 0o440]);
});
