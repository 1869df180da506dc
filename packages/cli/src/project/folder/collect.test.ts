import assert from 'node:assert/strict';
import { mkdirSync, mkdtempSync, rmSync, symlinkSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { type TestContext, test } from 'node:test';
import { collectFolder } from './collect.ts';

const PROJECT = { files: ['compose.yaml'] };

/** Each file holds a variable, so that it is a valid env file too. */
function folderWith(t: TestContext, compose: object, paths: readonly string[]): string {
  const top = mkdtempSync(join(tmpdir(), 'idunn-folder-'));
  t.after(() => rmSync(top, { recursive: true }));
  for (const path of paths) {
    mkdirSync(dirname(join(top, path)), { recursive: true });
    writeFileSync(join(top, path), 'FILES=./photos\n');
  }
  writeFileSync(join(top, 'compose.yaml'), JSON.stringify(compose));
  return top;
}

const mounting = (...volumes: string[]) => ({ services: { web: { image: 'web', volumes } } });

test('a build context is sent without data, secrets and what Docker ignores', (t) => {
  const web = { build: '.', env_file: 'settings', volumes: ['./pg/:/var/lib/postgresql', '$FILES:/p', './a.db:/a.db'] };
  const left = ['.env', 'src/.env.local', 'settings', 'key.txt', 'pg/base/1', 'photos/a.jpg', 'tmp/a'];
  const sent = ['.dockerignore', '.env.example', 'Dockerfile', 'a.db', 'compose.yaml', 'src/a.js'];
  const top = folderWith(t, { services: { web }, secrets: { key: { file: './key.txt' } } }, [...left, ...sent]);
  writeFileSync(join(top, '.dockerignore'), 'tmp\nDockerfile\n*.yaml\n');
  const { files, data } = collectFolder(top, PROJECT, []);
  assert.deepEqual([...files.keys()].toSorted(), sent);
  assert.equal(files.get('a.db')?.bytes.length, 0);
  assert.deepEqual(data, ['pg', 'photos', 'a.db']);
});

test('mounted configuration is sent, and stays so when a database appears in it', (t) => {
  const compose = mounting(
    './nginx:/etc/nginx/conf.d',
    './docs:/d:ro',
    './config:/config',
    './data:/data',
    './data/a:/a:ro',
  );
  const top = folderWith(t, compose, ['nginx/a', 'docs/a', 'config/a', 'config/a.db', 'data/a/b', 'unused']);
  const sentAfter = (...before: string[]) => [...collectFolder(top, PROJECT, before).files.keys()];
  assert.deepEqual(sentAfter(), ['nginx/a', 'docs/a', 'compose.yaml']);
  assert.deepEqual(sentAfter('config/a'), ['nginx/a', 'docs/a', 'config/a', 'compose.yaml']);
});

test('one file of configuration does not make the data around it configuration', (t) => {
  const top = folderWith(t, mounting('./data:/data', './data/a.ini:/a.ini:ro'), ['data/a.ini', 'data/photo']);
  assert.deepEqual([...collectFolder(top, PROJECT, ['data/a.ini']).files.keys()], ['data/a.ini', 'compose.yaml']);
});

test('a link leads to no file outside the folder', (t) => {
  const top = folderWith(t, mounting('./link/private:/a:ro'), []);
  symlinkSync(folderWith(t, {}, ['private']), join(top, 'link'));
  assert.throws(() => collectFolder(top, PROJECT, []), /leads out of the folder/);
});
