import assert from 'node:assert/strict';
import { chmod, readFile, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { test } from 'node:test';
import { inspect } from '@idunn/schemas';
import { addAttended } from './lib/attended.ts';
import { makeFleet } from './lib/fleet.ts';
import { NODE } from './lib/routed-agent.ts';

/** More than a record lists. */
const FILES = 2_001;

test('a release with a long list is shown and exported whole, also after its program has added a file', async (t) => {
  const fleet = await makeFleet(t);
  const server = `require('http').createServer((_, answer) => answer.end()).listen(+process.argv[2], '127.0.0.1');`;
  const library = Object.fromEntries(Array.from({ length: FILES }, (_, n) => [`lib/${n}`, 'same']));
  await addAttended(fleet, {
    target: 'web',
    files: { ...library, 'main.cjs': server },
    interpreter: { name: 'node', path: NODE },
    service: `path = "main.cjs"\ninterpreter = "node"\nprotocol = "http"\nrouted = true
      args = [{ slot = "endpoint-port" }]`,
    health: 'kind = "http"\npath = "/"',
    port: Number(new URL(fleet.url).port) + 17,
  });
  await fleet.daemon();
  for (const command of ['up', 'verify']) {
    const { code, out, err } = await fleet.idunn(command, 'web');
    assert.equal(code, 0, out + err);
  }
  const shown = async () =>
    inspect.parse(JSON.parse((await fleet.idunn('inspect', 'web', '--json')).out)).dossier ?? assert.fail();
  const { directory, release } = await shown();
  await chmod(join(directory, 'app'), 0o755);
  await writeFile(join(directory, 'app/cache'), 'added');

  assert.equal((await shown()).release.artifacts[0]?.files.length, FILES + 1);
  const exported = await fleet.client.exportBuild(release.build);
  assert.ok(exported.ok, JSON.stringify(exported));
  assert.equal(await readFile(join(exported.value.directory, 'artifacts/app/lib/7'), 'utf8'), 'same');
});
