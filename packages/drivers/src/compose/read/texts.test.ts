import assert from 'node:assert/strict';
import { existsSync } from 'node:fs';
import { mkdtempDisposable, writeFile } from 'node:fs/promises';
import { join, resolve } from 'node:path';
import { test } from 'node:test';
import { findBubblewrap } from '@idunn/system';
import { readProjectTexts } from './texts.ts';

const folder = [
  resolve(import.meta.dirname, '../../../../../node_modules/.cache/compose/bin'),
  '/var/cache/idunn-tests/docker/plugins/bin',
].find((one) => existsSync(join(one, 'docker-compose')));
const skip =
  !(folder && findBubblewrap() && process.geteuid?.() === 0) && 'it needs root, bubblewrap and docker-compose';

function read(keys: string) {
  const texts = [
    { path: 'app/compose.yml', text: `services: { a: { image: a, ${keys} } }` },
    { path: 'app/.env', text: 'WORD=given' },
  ];
  const machine = { configFile: '/nonexistent/config.json', path: `${folder}:/usr/bin` };
  return readProjectTexts({ name: 'shop', files: ['app/compose.yml'], texts }, machine);
}

test('Compose reads the texts that it is given, and no file of the repository', { skip }, async () => {
  const { model } = await read('command: $WORD $COMPOSE_PROJECT_NAME');
  assert.deepEqual(JSON.parse(model ?? '').services.a.command, ['given', 'shop']);
  assert.deepEqual(await read(`env_file: ${import.meta.filename}`), { model: null, isInvalid: false });
  assert.deepEqual(await read('invented: 1'), { model: null, isInvalid: true });
});

test('Compose cannot read an app’s settings below /usr', { skip }, async () => {
  await using app = await mkdtempDisposable('/usr/local/idunn-test-');
  await writeFile(join(app.path, 'app.env'), 'PASSWORD=quince');
  assert.deepEqual(await read(`env_file: ${app.path}/app.env`), { model: null, isInvalid: false });
});
