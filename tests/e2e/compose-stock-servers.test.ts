import assert from 'node:assert/strict';
import { type TestContext, test } from 'node:test';
import { docker, enterComposeHost, noImages } from './lib/compose-host.ts';
import { databaseService, sql } from './lib/compose-postgres.ts';
import { addProject, composeFleet, type Files, type Project } from './lib/compose-project.ts';
import { runPlain } from './lib/plain-compose.ts';
import { until } from './lib/until.ts';

const noHost = await enterComposeHost();
const noRedis = noHost || noImages('redis:7', 'valkey/valkey:8');
const noPostgres = noHost || noImages('postgres:17-alpine', 'postgres:17-bookworm');

const WEB = `services:
  web:
    image: busybox
    init: true
    command: httpd -f -h /tmp
    ports: ["127.0.0.1:8080:80"]
`;
const withValkey = (image = 'valkey/valkey:8'): string => `${WEB}  kv: { image: "${image}" }\n`;

async function newProject(t: TestContext, files: Files): Promise<Project> {
  const fleet = await composeFleet(t);
  await fleet.daemon();
  return addProject(fleet, 'shop', files);
}

const idOf = async (project: Project, service: string): Promise<string> =>
  (await project.containers())[service]?.id ?? assert.fail(`${service} has no container`);

/** Sends a command once the server answers. `client` is its program with its options. */
async function ask(container: string, client: string, command: string): Promise<string> {
  const send = (words: string) => docker('exec', container, ...`${client} ${words}`.split(' '));
  await until(
    () => send('PING').catch(String),
    (reply) => reply === 'PONG',
    { againMs: 250 },
  );
  return send(command);
}

const askValkey = async (project: Project, command: string): Promise<string> =>
  ask(await idOf(project, 'kv'), 'valkey-cli', command);

test('a take-over and a backup have what Redis and Valkey held in memory', { skip: noRedis }, async (t) => {
  const queue = '  queue: { image: "redis:7", command: redis-server --port 7000 --requirepass of-the-queue }\n';
  const project = await newProject(t, { 'compose.yaml': withValkey() + queue });
  const askQueue = async (command: string) =>
    ask(await idOf(project, 'queue'), 'redis-cli -p 7000 -a of-the-queue', command);

  await using old = await runPlain(project, 'plain');
  await ask(await old.compose('ps', '--quiet', 'kv'), 'valkey-cli', 'SET note apples');
  await project.must('up', 'shop', '--yes', '--allow-root', '--take-over', 'plain');
  assert.equal(await askValkey(project, 'GET note'), 'apples');

  await Promise.all([askValkey(project, 'SET note pears'), askQueue('SET job plums')]);
  const backup = JSON.parse((await project.idunn('backup', 'shop', '--json')).out);
  assert.deepEqual(
    backup.flaws.filter((flaw: string) => flaw.includes('latest writes')),
    [],
  );
  await Promise.all([askValkey(project, 'FLUSHALL'), askQueue('FLUSHALL')]);
  await project.must('restore', 'shop', '--from', backup.file);
  assert.deepEqual([await askValkey(project, 'GET note'), await askQueue('GET job')], ['pears', 'plums']);
});

test('a Valkey that runs without its volume is kept, and its successor has its data', { skip: noRedis }, async (t) => {
  // Under another name the image gets no volume, as under an earlier version of Idunn.
  await docker('pull', 'valkey/valkey:8');
  await docker('tag', 'valkey/valkey:8', 'unknown:8');
  const project = await newProject(t, { 'compose.yaml': withValkey('unknown:8') });
  await project.firstUp();
  await askValkey(project, 'SET note apples');
  const before = await idOf(project, 'kv');

  await project.commit({ 'compose.yaml': withValkey() });
  await project.must('up', 'shop');
  assert.equal(await idOf(project, 'kv'), before);
  assert.match(
    (await project.idunn('backup', 'shop', '--json')).out,
    /writes to kv: its data lies outside its volumes/,
  );

  await project.must('restart', 'shop');
  assert.notEqual(await idOf(project, 'kv'), before);
  assert.equal(await askValkey(project, 'GET note'), 'apples');
  assert.equal(await askValkey(project, 'SAVE'), 'OK');
});

const PEOPLE = `CREATE TABLE people (name text PRIMARY KEY);
INSERT INTO people SELECT chr(65 + n % 26 + 32 * (n % 3 / 2)) || n FROM generate_series(1, 2000) n;
`;
const FOUND_BY_INDEX = [
  'SET enable_seqscan = off',
  'SELECT count(*) FROM people one WHERE (SELECT count(*) FROM people other WHERE other.name = one.name) = 1',
];

const on = (tag: string): Files => ({
  'compose.yaml': `${WEB}    depends_on: { db: { condition: service_healthy } }\n${databaseService(tag)}`,
});

test('PostgreSQL finds its rows after each change of its C library', { skip: noPostgres }, async (t) => {
  const project = await newProject(t, { ...on('17-alpine'), 'init.sql': PEOPLE });
  const sortOrderAndRows = () => sql(project, "SELECT 'a' < 'B'", ...FOUND_BY_INDEX);
  await project.firstUp();
  const ofAlpine = JSON.parse((await project.idunn('backup', 'shop', '--json')).out);

  await project.commit(on('17-bookworm'));
  assert.match(await project.must('up', 'shop'), /db: indexes rebuilt/);
  assert.equal(await sortOrderAndRows(), 't\n2000');

  await project.must('rollback', 'shop');
  assert.equal(await sortOrderAndRows(), 'f\n2000');

  await project.must('down', 'shop');
  await project.must('up', 'shop');
  assert.equal(await sortOrderAndRows(), 't\n2000');

  await project.must('restore', 'shop', '--from', ofAlpine.file);
  assert.equal(await sortOrderAndRows(), 't\n2000');
});

test('a failed rebuild after the restore of a path is an incident until a restart repeats it', {
  skip: noPostgres,
}, async (t) => {
  const fleet = await composeFleet(t);
  await fleet.daemon();
  const project = await addProject(fleet, 'shop', { ...on('17-alpine'), 'init.sql': PEOPLE });
  const awaitIncident = (isOpen: boolean) =>
    until(
      () => fleet.client.incidents(),
      (answer) => answer.ok && answer.value.incidents.some(({ code }) => code === 'indexes-wrong') === isOpen,
      { againMs: 500 },
    );
  await project.firstUp();
  // This index can be built only in the sort order of musl.
  await sql(project, "CREATE INDEX in_the_way ON people (name, (1 / (name < 'a' OR name > 'Z')::int))");
  const ofAlpine = JSON.parse((await project.idunn('backup', 'shop', '--json')).out);
  await sql(project, 'DROP INDEX in_the_way');
  await project.commit(on('17-bookworm'));
  await project.must('up', 'shop');

  await project.must('restore', 'shop', '--from', ofAlpine.file, '--path', 'db');
  await awaitIncident(true);
  // A rebuild would succeed now, so the warning shows that this start has not waited for one.
  await sql(project, 'DROP INDEX in_the_way');
  await project.must('down', 'shop');
  assert.match(await project.must('up', 'shop'), /could not rebuild the indexes of db/);

  await project.must('restart', 'shop');
  await awaitIncident(false);
  assert.equal(await sql(project, "SELECT 'a' < 'B'", ...FOUND_BY_INDEX), 't\n2000');
});

test('PostgreSQL finds its rows after a take-over with another C library', { skip: noPostgres }, async (t) => {
  const project = await newProject(t, { ...on('17-alpine'), 'init.sql': PEOPLE });
  await using _ = await runPlain(project, 'plain');
  await project.commit(on('17-bookworm'));
  await project.must('up', 'shop', '--yes', '--allow-root', '--take-over', 'plain');
  assert.equal(await sql(project, "SELECT 'a' < 'B'", ...FOUND_BY_INDEX), 't\n2000');
});

test('a newer MySQL is rehearsed on files that the live one has closed', {
  skip: noHost || noImages('mysql:8', 'mysql:9'),
}, async (t) => {
  const withMysql = (tag: string): Files => ({
    'compose.yaml': `${WEB}    depends_on: [db]
  db: { image: "mysql:${tag}", environment: { MYSQL_ROOT_PASSWORD: of-the-root } }
`,
  });
  const project = await newProject(t, withMysql('8'));
  const query = async (statements: string): Promise<string> =>
    docker('exec', '-e', 'MYSQL_PWD=of-the-root', await idOf(project, 'db'), 'mysql', '-Ne', statements);
  // The image's first start runs a server without a network, which it ends again.
  const answers = () =>
    until(
      () => query('SELECT @@skip_networking').catch(String),
      (reply) => reply === '0',
      { againMs: 250 },
    );
  await project.firstUp();
  await answers();
  await query('CREATE DATABASE shop; CREATE TABLE shop.goods (id int); INSERT INTO shop.goods VALUES (7)');
  await project.commit(withMysql('9'));
  assert.doesNotMatch(await project.must('up', 'shop'), /not rehearsed/);
  await answers();
  assert.match(await query('SELECT version(), id FROM shop.goods'), /^9\.\S+\t7$/);
});
