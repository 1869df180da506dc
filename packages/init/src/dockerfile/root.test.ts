import assert from 'node:assert/strict';
import { once } from 'node:events';
import { mkdtempDisposable, writeFile } from 'node:fs/promises';
import { createServer } from 'node:http';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test } from 'node:test';
import { readEngine } from './read-engine.ts';
import { rootFindings } from './root.ts';

async function verdict(info: string, headers: Readonly<Record<string, string>> = {}): Promise<string> {
  await using fleet = await mkdtempDisposable(join(tmpdir(), 'engine-'));
  const socket = join(fleet.path, 'engine.sock');
  await writeFile(join(fleet.path, 'fleet.toml'), `containers.socket = "${socket}"`);
  await using engine = createServer((_, response) => void response.writeHead(200, headers).end(info));
  await once(engine.listen(socket), 'listening');
  const facts = await readEngine({ tracked: ['Dockerfile'] }, fleet.path, () => undefined);
  const { guesses, doubts } = rootFindings(facts, 'chown', 'shop');
  if (guesses.length > 0) return 'ticked';
  assert.ok(doubts[0]?.remedy.includes('idunn up shop --allow-root'));
  return doubts[0]?.isBlocking ? 'blocking' : 'open';
}

test('root is ticked only if the engine says that it maps ids', async () => {
  assert.equal(await verdict('{"SecurityOptions":["name=userns"]}'), 'ticked');
  assert.equal(await verdict('{"SecurityOptions":["name=rootless"]}'), 'ticked');
  assert.equal(await verdict('', { 'libpod-api-version': '4.3.1' }), 'ticked');
  assert.equal(await verdict('{"SecurityOptions":["name=seccomp"]}'), 'blocking');
  assert.equal(await verdict('no JSON'), 'open');
});
