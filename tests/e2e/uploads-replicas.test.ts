import assert from 'node:assert/strict';
import { mkdir, readFile, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { test } from 'node:test';
import { fileURLToPath } from 'node:url';
import { noPostgres } from '@idunn/stores/testing';
import { build } from 'rolldown';
import { commitAll, git } from '../../scripts/lib/ghostlight-source.mjs';
import { makeFleet } from './lib/fleet.ts';
import { needsGroups } from './lib/groups.ts';
import { lives } from './lib/lives.ts';
import { until } from './lib/until.ts';

/** An upload is a file and a row. `/photos` lists the rows whose file is there. */
const SERVER = `import { existsSync, writeFileSync } from 'node:fs';
import { createServer } from 'node:http';
import client from './vendor/client.js';
const pool = new client.Pool({ connectionString: process.env.DATABASE_URL }).on('error', () => {});
const uploads = process.env.DATA_DIR;
await pool.query('CREATE TABLE IF NOT EXISTS photos (name text)');
async function answer({ method, url }) {
  if (url === '/photos') {
    const { rows } = await pool.query('SELECT name FROM photos');
    return rows.map(({ name }) => name).filter((name) => existsSync(uploads + '/' + name));
  }
  if (method !== 'POST') return 'ok';
  const name = crypto.randomUUID();
  writeFileSync(uploads + '/' + name, name);
  await pool.query('INSERT INTO photos VALUES ($1)', [name]);
  return { name, pid: process.pid };
}
createServer((request, response) => answer(request).then(
  (body) => response.end(JSON.stringify(body)),
  (error) => response.writeHead(500).end(String(error)),
)).listen(process.env.PORT, '127.0.0.1');
`;
/** No two builds are alike. */
const SCRIPTS = { build: 'node -p "Date.now()" > built.txt', start: 'node server.js' };
const NO_STAGES = 'schema = "idunn.policy/v1"\n';
const STAGES = `${NO_STAGES}[rollout]\nby = "request"\nstages = [{ share = 50, window_ms = 600_000 }]\n`;

async function createRepository(source: string): Promise<void> {
  const input = fileURLToPath(import.meta.resolve('pg'));
  const { output } = await build({ input, platform: 'node', external: ['pg-native'], write: false });
  await mkdir(join(source, 'vendor'), { recursive: true });
  await writeFile(join(source, 'vendor/client.js'), output[0].code);
  await writeFile(join(source, 'package.json'), JSON.stringify({ name: 'photos', type: 'module', scripts: SCRIPTS }));
  await writeFile(join(source, 'server.js'), SERVER);
  git(source, 'init', '--quiet', '--initial-branch=main');
  commitAll(source, 'Photos');
}

const skip = needsGroups || noPostgres();

test('an app from init and add shares its uploads among replicas and a canary', { skip }, async (t) => {
  t.after(() => process.chdir(import.meta.dirname));
  const fleet = await makeFleet(t);
  const source = join(fleet.work, 'photos');
  const port = (offset: number): string => String(Number(new URL(fleet.url).port) + offset);
  const url = `http://127.0.0.1:${port(16)}`;
  const [binding, policy] = [join(fleet.directory, 'bindings/photos.toml'), join(fleet.directory, 'policies/p.toml')];
  const rebind = async (change: (text: string) => string) =>
    writeFile(binding, change(await readFile(binding, 'utf8')));
  async function idunn(succeeds: boolean, ...words: readonly string[]): Promise<string> {
    const { code, out, err } = await fleet.idunn(...words);
    t.diagnostic(`$ idunn ${words.join(' ')}\n${err}${out}`);
    assert.equal(code === 0, succeeds, err + out);
    return err + out;
  }
  const done = (...words: readonly string[]) => idunn(true, ...words);
  const refused = (...words: readonly string[]) => idunn(false, ...words);
  const stored = async (): Promise<Set<string>> => new Set((await (await fetch(`${url}/photos`)).json()) as string[]);
  const uploaded = new Set<string>();
  /** Uploads until so many processes have each taken one, and returns those. */
  async function writers(count: number): Promise<number[]> {
    const pids = new Set<number>();
    async function upload(): Promise<number> {
      const response = await fetch(url, { method: 'POST' });
      const text = await response.text();
      assert.equal(response.status, 200, text);
      const { name, pid } = JSON.parse(text) as { name: string; pid: number };
      uploaded.add(name);
      return pids.add(pid).size;
    }
    await until(upload, (size) => size === count);
    return [...pids];
  }
  async function commit(text: string): Promise<void> {
    await writeFile(join(source, 'server.js'), text);
    commitAll(source, 'A change');
  }

  await createRepository(source);
  await fleet.daemon();
  process.chdir(source);
  await done('init', '--port', port(16));
  commitAll(source, 'The recipe');
  await done('add', 'postgres', '--to', 'photos', '--port', port(17));
  await done('add', 'redis', '--to', 'photos', '--port', port(18));
  await commit(`${SERVER}// 1`);
  await done('up', 'photos');

  // Both refusals name the line, and each further one leads on.
  assert.match(await refused('scale', 'photos', '2'), /shared_writers = true/);
  await mkdir(join(fleet.directory, 'policies'));
  await writeFile(policy, STAGES);
  await rebind((text) => `policy = "p"\n${text}`);
  await commit(`${SERVER}// 2`);
  assert.match(await refused('up', 'photos'), /shared_writers = true/);
  await rebind((text) => text.replace('[state]\n', '$&shared_writers = true\n'));
  const [, live = ''] = /--ref\s+(\w+)/.exec(await refused('up', 'photos')) ?? [];
  await done('up', 'photos', '--ref', live);
  const [first = assert.fail()] = await writers(1);
  await done('scale', 'photos', '2');
  await writers(2);

  // The second replica and the canary keep their files and logins while the first replica restarts.
  const rollout = done('up', 'photos');
  const before = await writers(3);
  process.kill(first, 'SIGKILL');
  await until(
    () => lives(first),
    (is) => !is,
  );
  const after = await writers(3);
  assert.deepEqual(
    before.filter((pid) => !after.includes(pid)),
    [first],
  );
  await done('rollout', 'advance', 'photos', '--all');
  await rollout;
  assert.equal(after.filter((pid) => lives(pid)).length, 1);

  await writeFile(policy, NO_STAGES);
  const old = await writers(2);
  await commit(SERVER.replace('(name text)', '(name text); ALTER TABLE photos ALTER name TYPE varchar(36)'));
  assert.match(await done('up', 'photos'), /pause/);
  assert.deepEqual(
    old.filter((pid) => lives(pid)),
    [],
  );
  await writers(2);
  const kept = await stored();
  assert.deepEqual(kept, uploaded);

  const backup = join(fleet.work, 'photos.tar.gz');
  await done('backup', 'photos', '--to', backup);
  await writers(2);
  await done('restore', 'photos', '--from', backup);
  assert.deepEqual(await stored(), kept);
  await writers(2);
});
