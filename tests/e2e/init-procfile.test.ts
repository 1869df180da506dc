import assert from 'node:assert/strict';
import { mkdir, readFile, symlink, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { test } from 'node:test';
import { commitAll, git } from '../../scripts/lib/ghostlight-source.mjs';
import { makeFleet } from './lib/fleet.ts';

const SERVER = `const { KEY, PORT, MODE } = process.env;
const said = JSON.stringify({ key: KEY, mode: MODE, args: process.argv.slice(2) });
require('node:http').createServer((_, answer) => answer.end(said)).listen(PORT, '127.0.0.1');
`;

test('a Procfile with shell syntax starts a file below a linked directory, with a generated secret', async (t) => {
  const fleet = await makeFleet(t);
  const source = join(fleet.work, 'a shop');
  await mkdir(join(source, 'real'), { recursive: true });
  await writeFile(join(source, 'real/server.js'), SERVER);
  await symlink('real', join(source, 'lib'));
  await writeFile(join(source, 'Procfile'), 'web: export MODE=on && node lib/server.js "${NAME:-no name}"\r\n');
  git(source, 'init', '--quiet', '--initial-branch=main');
  commitAll(source, 'A shop');
  const wrote = await fleet.idunn('init', '--repository', source, '--target', 'shop');
  assert.equal(wrote.code, 0, wrote.out + wrote.err);

  const edit = async (file: string, change: (text: string) => string): Promise<string> => {
    const text = change(await readFile(file, 'utf8'));
    await writeFile(file, text);
    return text;
  };
  await edit(join(source, 'deployment/idunn/recipe.toml'), (text) =>
    text.replace('required_environment = [', '$&"KEY", '),
  );
  const binding = await edit(
    join(fleet.directory, 'bindings/shop.toml'),
    (text) =>
      `${text.replace('[environment]', '$&\nKEY = { secret = "KEY" }')}[secret.KEY]\nstored = true\ngenerate = true\n`,
  );
  await fleet.daemon();
  const deployed = async (): Promise<{ readonly key: string }> => {
    await edit(join(source, 'real/server.js'), (text) => `${text}\n`);
    commitAll(source, 'A version');
    const { code, outcome } = await fleet.up('shop');
    assert.equal(code, 0, JSON.stringify(outcome));
    return (await fetch(`http://127.0.0.1:${/port = (\d+)/.exec(binding)?.[1]}`)).json() as Promise<{ key: string }>;
  };
  const { key } = await deployed();
  assert.match(key, /^[0-9a-f]{64}$/);
  assert.deepEqual(await deployed(), { key, mode: 'on', args: ['no name'] });
  assert.equal((await fleet.idunn('verify', 'shop')).code, 0);

  await writeFile(join(source, '.nvmrc'), '\uFEFFv14\r\n');
  commitAll(source, 'Another Node');
  for (const command of ['plan', 'up']) {
    const { out, err } = await fleet.idunn(command, 'shop');
    assert.match((out + err).replaceAll(/\s+/g, ' '), /\.nvmrc asks for node 14, but the (?:binding names|recipe has)/);
  }
});
