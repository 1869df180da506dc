import assert from 'node:assert/strict';
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test } from 'node:test';
import { TREE_PATH } from '../names.ts';
import { copiedUploads } from './copied.ts';

test('a build copies the uploads that its COPY takes and its .dockerignore leaves', async (t) => {
  const tree = mkdtempSync(join(tmpdir(), 'idunn-copied-'));
  t.after(() => rmSync(tree, { recursive: true }));
  mkdirSync(join(tree, 'web'));
  const uploads = new Map(['.env', 'web/.env', 'web/conf/key'].map((path) => [path, Buffer.from(path)]));
  const copied = async (source: string, ignored = ''): Promise<readonly string[]> => {
    writeFileSync(join(tree, 'web/Dockerfile'), `FROM busybox\nCOPY ${source} /app\n`);
    writeFileSync(join(tree, 'web/.dockerignore'), ignored);
    return Object.keys(await copiedUploads(tree, { context: join(TREE_PATH, 'web') }, uploads));
  };
  assert.deepEqual(await copied('.'), ['web/.env', 'web/conf/key']);
  assert.deepEqual(await copied('.', '.env\nconf\n'), []);
  assert.deepEqual(await copied('conf'), ['web/conf/key']);
  assert.deepEqual(await copied('src'), []);
});
