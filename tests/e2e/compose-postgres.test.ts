import assert from 'node:assert/strict';
import { existsSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { type TestContext, test } from 'node:test';
import { gunzipSync } from 'node:zlib';
import { enterComposeHost, noImages } from './lib/compose-host.ts';
import { clusterOf, databaseService, INIT_SQL, sql } from './lib/compose-postgres.ts';
import { addProject, composeFleet, inEngine, type Project } from './lib/compose-project.ts';
import { moveOut } from './lib/plain-compose.ts';
import { until } from './lib/until.ts';

const skip = (await enterComposeHost()) || noImages('postgres:14', 'postgres:17', 'postgres:18');

const SERVE = 'httpd -f -h /tmp';
const composeFile = (tag: string, mountedAt?: string): string => `services:
  web:
    image: busybox
    command: ${SERVE}
    ports: ["127.0.0.1:8080:80"]
    depends_on: { db: { condition: service_healthy } }
${databaseService(tag, mountedAt)}`;

async function refusalOf(project: Project, ...words: readonly string[]): Promise<string> {
  const { code, out, err } = await project.idunn(...words);
  assert.notEqual(code, 0, err + out);
  return (err + out).replaceAll(/\s+/g, ' ');
}

/** PostgreSQL 14 runs, and the newest commit has 18. */
async function beforeUpgrade(t: TestContext) {
  const fleet = await composeFleet(t);
  const daemon = await fleet.daemon();
  const project = await addProject(fleet, 'shop', { 'compose.yaml': composeFile('14'), 'init.sql': INIT_SQL });
  await project.firstUp();
  await project.commit({ 'compose.yaml': composeFile('18-trixie', '/var/lib/postgresql') });
  return { fleet, daemon, project, before: await clusterOf(project) };
}

const upgrade = ['up', 'shop', '--upgrade-database'];

test('a failed upgrade leaves the whole old data', { skip }, async (t) => {
  const { fleet, daemon, project, before } = await beforeUpgrade(t);
  const containers = await project.containers();

  await t.test('the volume must move to where 18 keeps its data', async () => {
    await project.commit({ 'compose.yaml': composeFile('18-trixie') });
    assert.match(await refusalOf(project, ...upgrade), /mount that volume at \/var\/lib\/postgresql in place/);
    await project.commit({ 'compose.yaml': composeFile('18-trixie', '/var/lib/postgresql') });
  });

  await t.test('one row that does not load stops it on the copy', async () => {
    const table = `CREATE TABLE picky (id int CHECK (current_setting('server_version') < '15'))`;
    await sql(project, table, 'INSERT INTO picky VALUES (1)');
    assert.match(await refusalOf(project, ...upgrade), /14 to 18 failed on a copy: .*"picky" violates check/);
    assert.deepEqual(await project.containers(), containers);
    await sql(project, 'DROP TABLE picky');
  });

  await t.test('a daemon that dies after the old files are deleted brings them back', async () => {
    const newFiles = join(await project.stateRoot(), 'data/volumes/db/18/docker/PG_VERSION');
    await project.idunn(...upgrade, '--detach');
    await until(() => existsSync(newFiles), Boolean, { limitMs: 180_000 });
    process.kill(daemon, 'SIGKILL');
    assert.match(readFileSync(join(await project.stateRoot(), 'data/project.json'), 'utf8'), /"upgrading":"db"/);
    await fleet.daemon();
    const status = async () => JSON.parse((await project.idunn('status', 'shop', '--json')).out).targets[0];
    await until(status, ({ transaction }) => transaction === null, { againMs: 2_000 });
    assert.deepEqual(await clusterOf(project), before);
    assert.equal((await inEngine(fleet, 'container')).length, 2);
  });
});

test('an upgrade to 18 moves the data within its volume', { skip }, async (t) => {
  const { project, before } = await beforeUpgrade(t);

  await t.test('a dump does not guess among several databases, and add sees the server', async () => {
    assert.match(await refusalOf(project, 'postgres', 'shell', '--dump'), /the server has old books/);
    assert.match(await project.must('postgres', 'shell', '--dump', '--', '--dbname=shop'), /COPY public.goods/);
    assert.match(await refusalOf(project, 'add', 'postgres'), /already, in db/);
  });

  await t.test('its snapshot is the way back', async () => {
    const snapshot = /snapshot +(\/\S+)/.exec(await project.must(...upgrade))?.[1] ?? assert.fail();
    assert.deepEqual(await clusterOf(project), { ...before, major: 18 });
    assert.match(await refusalOf(project, 'rollback', 'shop'), /files of PostgreSQL 18.*restore shop --with-code/);
    await project.must('restore', 'shop', '--with-code', '--from', snapshot);
    assert.deepEqual(await clusterOf(project), before);
  });

  await t.test('C4: 18 does not start empty in a project that is down', async () => {
    await project.must('down', 'shop');
    assert.match(await refusalOf(project, 'up', 'shop'), /db would start empty/);
  });
});

test('a lone Dockerfile gets a database, with a shell and a dump, and moves out with it', { skip }, async (t) => {
  const fleet = await composeFleet(t);
  await fleet.daemon();
  const Dockerfile = `FROM busybox\nEXPOSE 80\nCMD echo "$DATABASE_URL" > /tmp/index.html; exec ${SERVE}\n`;
  const project = await addProject(fleet, 'shop', { Dockerfile });
  await project.firstUp();
  assert.match(await project.must('add', 'postgres', '17'), /finds it in DATABASE_URL/);
  assert.doesNotMatch(await project.must('add', 'postgres'), /wrote/);
  assert.match(await refusalOf(project, 'add', 'mysql'), /DATABASE_URL leads to another server/);
  await project.must('up');
  const url = (await (await fetch(await project.url())).text()).trim();
  assert.match(url, /^postgresql:\/\/app:\w{32,}@postgres:5432\/app$/);
  await project.must('exec', 'shop', 'postgres', '--', 'psql', url, '-c', `CREATE TABLE notes AS SELECT 'apples'`);

  const shell = ['postgres', 'shell', 'shop'];
  assert.match(await refusalOf(project, ...shell, '-c', 'DROP TABLE notes'), /read-only transaction/);
  assert.match(await project.must(...shell, '--dump'), /COPY public.notes .*\napples\n/);
  assert.match(await refusalOf(project, ...shell, '--dump', '--', '--table=absent'), /no matching tables/);

  const removal = await project.must('remove', 'shop', '--confirm', 'shop', '--json');
  assert.match(removal, /"keptSecrets":\s*\[\s*"POSTGRES_PASSWORD"/);
  await project.must('up', 'shop');
  await using out = await moveOut(project);
  assert.equal(await out.compose('exec', 'app', 'cat', '/tmp/index.html'), url);
  assert.equal(await out.compose('exec', 'postgres', 'psql', url, '-Atc', 'TABLE notes'), 'apples');
  assert.equal(gunzipSync(readFileSync(out.backup)).includes(new URL(url).password), false);
});
