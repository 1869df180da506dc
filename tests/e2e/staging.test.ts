import assert from 'node:assert/strict';
import { appendFile, mkdir, readFile, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { test } from 'node:test';
import { addProject, type Project, projectAt } from './lib/compose-project.ts';
import { makeFleetWithAgent, NODE } from './lib/routed-agent.ts';

/** Each build writes another id, so equal ids prove that production has not built. */
const RECIPE = `schema = "idunn.recipe/v1"
target = "mail"
[runner.build]
programs = ["node"]
[[step]]
id = "stamp"
profile = "build"
argv = ["node", "-e", "fs.writeFileSync('app/id', crypto.randomUUID())"]
[[artifact]]
id = "app"
kind = "directory"
path = "app"
[service]
artifact = "app"
path = "main.mjs"
interpreter = "node"
required_environment = ["PORT", "DB", "API_KEY"]
protocol = "http"
routed = true
[health]
kind = "http"
path = "/"
[[state.store]]
id = "db"
kind = "sqlite"
path = "mail.db"
[[state.store]]
id = "uploads"
kind = "files"
path = "uploads"
`;

const program = (version: number): string => `import { readdirSync, readFileSync, writeFileSync } from 'node:fs';
import { createServer } from 'node:http';
import { DatabaseSync } from 'node:sqlite';
const { PORT, DB, API_KEY: key } = process.env;
const [db, uploads] = [new DatabaseSync(DB), DB.replace('mail.db', 'uploads/')];
db.exec('CREATE TABLE IF NOT EXISTS users (email TEXT)');
const id = readFileSync(new URL('id', import.meta.url), 'utf8');
createServer(({ method, url }, response) => {
  if (method === 'POST') db.prepare('INSERT INTO users VALUES (?)').run(url.slice(1));
  if (method === 'PUT') writeFileSync(uploads + url, '');
  const users = db.prepare('SELECT email FROM users').all().map(({ email }) => email);
  response.end(JSON.stringify({ version: ${version}, id, key, users, files: readdirSync(uploads) }));
}).listen(PORT, '127.0.0.1');
`;

const binding = (commit: string, root: string, port: number): string => `schema = "idunn.binding/v1"
target = "mail"
source = { push = true, minimum_revision = "${commit}" }
runner.build = { kind = "host-native", allowed_programs = { node = "${NODE}" } }
interpreter.node = { path = "${NODE}" }
state = { root = "${root}" }
[environment]
PORT = "{endpoint-port}"
DB = "{state-path:db}"
API_KEY = "live"
[endpoint]
[route]
listen = { host = "127.0.0.1", port = ${port} }
`;

async function visit(service: Project, method = 'GET', path = ''): Promise<Record<string, unknown>> {
  const answer = await fetch(`${await service.url()}/${path}`, { method, headers: { connection: 'close' } });
  return JSON.parse(await answer.text());
}

test('an app gets a staging, promotes its build, and copies scrubbed data down', async (t) => {
  const machine = await makeFleetWithAgent(t);
  const { fleet } = machine;
  const mail = await addProject(fleet, 'mail', { 'deployment/idunn/recipe.toml': RECIPE });
  const [root, port] = [join(fleet.work, 'mail'), Number(new URL(fleet.url).port)];
  const fileOf = (name: string): string => join(fleet.directory, `bindings/${name}.toml`);
  await mkdir(root);
  await writeFile(fileOf('mail'), binding(await mail.commit({ 'app/main.mjs': program(1) }), root, port + 18));
  await machine.add();
  await machine.grant(['mail-qa'], ['route', 'secrets', 'uploads', 'export', 'backups', 'restore'], [fleet.directory]);
  await machine.start();
  await mail.must('up', '--from', '.');
  await visit(mail, 'POST', 'ada@customer.example');
  await visit(mail, 'PUT', 'photo');
  const refusal = async (words: string): Promise<string> => {
    const { code, out, err } = await mail.idunn(...words.split(' '));
    assert.notEqual(code, 0, out);
    return out + err;
  };

  for (const [name, version, ...where] of [
    ['staging', 2],
    ['qa', 3, '--on', 'raven'],
  ] as const) {
    await t.test(where.length === 0 ? 'on the same machine' : 'on an agent', async () => {
      const staging = projectAt(fleet, `mail-${name}`, mail.repository);
      assert.match(await mail.must('ladder', 'add', name, ...where), /random values.*API_KEY/);
      assert.deepEqual((await visit(staging, 'POST', 'tester'))['users'], ['tester']);

      await mail.commit({ 'app/main.mjs': program(version) });
      await mail.must('up', staging.name, '--from', '.');
      assert.match(await mail.must('ladder', 'add', name), /exists already/);
      const { id, key } = await visit(staging);
      assert.notEqual(key, 'live');
      await mail.must('ladder', 'promote', name, 'production');
      assert.match(await mail.must('up', '--json'), /"outcome":"unchanged"/);
      assert.partialDeepStrictEqual(await visit(mail), { version, id, key: 'live', users: ['ada@customer.example'] });

      assert.match(await refusal(`ladder copy production ${name}`), /\[copy\]/);
      const file = fileOf(staging.name);
      await appendFile(file, `[copy]\nneutralise = [{ what = "mail", statement = "UPDATE users SET typo = 'x'" }]\n`);
      assert.match(await refusal(`ladder copy production ${name}`), /no such column/);
      assert.deepEqual((await visit(staging))['users'], ['tester']);
      await writeFile(file, (await readFile(file, 'utf8')).replace('typo', 'email'));
      await mail.must('ladder', 'copy', 'production', name);
      assert.deepEqual(await visit(staging), { version, id, key, users: ['x'], files: ['photo'] });
    });
  }

  await t.test('production takes neither an older commit nor data, and a new variable keeps its build', async () => {
    assert.match(await refusal('ladder promote staging production'), /staging is behind/);
    assert.match(await refusal('ladder copy staging production'), /data only from there/);
    const before = await visit(mail);
    await mail.must('env', 'set', 'API_KEY=other');
    assert.deepEqual(await visit(mail), { ...before, key: 'other' });
  });
});
