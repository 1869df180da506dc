import assert from 'node:assert/strict';
import { readdir, readFile, symlink } from 'node:fs/promises';
import { join } from 'node:path';
import { test } from 'node:test';
import { idunn, scratch, writeAll } from '../testing/repository.ts';
import type { InitReport } from './render.ts';

const COMPOSE = `services:
  db: { image: "postgres:16" }
  wiki:
    image: acme/wiki:\${EDITION}
    ports: ["81:80"]
    env_file: [.env, link.env, ../outside.env]
    environment: [DATABASE_URL=postgres://a:hush@db/wiki]
  search: { image: acme/search, expose: [7700] }
`;

test('a folder with only a compose file is translated, and nothing outside it is read', async (t) => {
  const root = await scratch(t);
  const [folder, fleet] = [join(root, 'wiki'), join(root, 'fleet')];
  await writeAll(root, { 'wiki/compose.yml': COMPOSE, 'wiki/.env': 'EDITION=hush4', 'outside.env': 'OUTSIDE=1' });
  await symlink('../outside.env', join(folder, 'link.env'));
  const variable = (name: string) => (name === 'XDG_RUNTIME_DIR' ? root : undefined);
  await writeAll(fleet, {
    'fleet.toml': `schema = "idunn.fleet/v1"\nid = "a"\n[containers]\nsocket = "${root}/none"\n`,
  });
  const init = (...words: string[]) => idunn(folder, ['init', '--fleet', fleet, ...words], { variable });
  const binding = (name: string) => readFile(join(fleet, `bindings/${name}.toml`), 'utf8');

  const printed = await init('--print');
  assert.match(printed.out, /unlikely to work[^]*link\.env is missing[^]*outside\.env is missing[^]*Guessed/);
  assert.match(printed.out, /served at 127.0.0.1:\d+, and no longer on port 81/);
  assert.doesNotMatch(printed.out, /hush|OUTSIDE/);
  assert.deepEqual(await readdir(fleet), ['fleet.toml']);

  const report = JSON.parse((await init('--json')).out) as InitReport;
  assert.deepEqual([report.parts, report.faults], [['wiki-postgres', 'wiki-search'], []]);
  assert.match(report.doubts[0]?.what ?? '', /wiki lacks the secrets EDITION/);
  assert.match(await binding('wiki'), /image = "acme\/wiki:hush4"/);
  assert.equal((await init()).code, 0);

  await writeAll(folder, { 'compose.yml': COMPOSE.replace('acme/search', 'acme/find') });
  assert.match((await init()).err, /wiki-search\.toml already exists/);
  assert.equal((await init('--overwrite')).code, 0);
  assert.match(await binding('wiki-search'), /acme\/find/);
});

test('a project that does not translate whole is first pointed to idunn up', async (t) => {
  const root = await scratch(t);
  await writeAll(root, {
    'wiki/compose.yml': 'services: { wiki: { image: acme/wiki, cap_add: [NET_ADMIN] } }',
    'fleet/fleet.toml': `schema = "idunn.fleet/v1"\nid = "a"\n[containers]\nsocket = "${root}/none"\n`,
  });
  const { out } = await idunn(join(root, 'wiki'), ['init', '--print', '--fleet', join(root, 'fleet')]);
  assert.match(out, /^This project does not translate whole.*\n.* up wiki --compose compose.yml\n/);
});

test('a second run reports the merged files, and not its proposal', async (t) => {
  const values = `[DEBUG=true, "API_KEY=\${K:?}"]`;
  const root = await scratch(t);
  await writeAll(root, {
    'wiki/compose.yml': `services: { wiki: { image: a/b, volumes: ["d:/d"], environment: ${values} } }`,
    'fleet/fleet.toml': `schema = "idunn.fleet/v1"\nid = "a"\n[containers]\nsocket = "${root}/none"\n`,
  });
  const variable = (name: string) => (name === 'XDG_RUNTIME_DIR' ? root : undefined);
  const init = () => idunn(join(root, 'wiki'), ['init', '--overwrite', '--fleet', join(root, 'fleet')], { variable });
  assert.match((await init()).out, /unsafe: is DEBUG=true[^]*03:00 UTC, keeping the last 7[^]*env set wiki API_KEY/);
  const file = 'fleet/bindings/wiki.toml';
  const given = (await readFile(join(root, file), 'utf8')).replace('DEBUG = "true"', 'DEBUG = "false"\nAPI_KEY = "k"');
  await writeAll(root, { [file]: given.replace('[state]\nroot', '[state]\nbackup_schedule = false\nroot') });
  const { out } = await init();
  assert.match(out, /has no backup schedule/);
  assert.doesNotMatch(out, /DEBUG|API_KEY|03:00/);
});
