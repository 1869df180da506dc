import assert from 'node:assert/strict';
import { join } from 'node:path';
import { test } from 'node:test';
import { docker, enterComposeHost, noImages } from './lib/compose-host.ts';
import { databaseService, INIT_SQL, sql } from './lib/compose-postgres.ts';
import { addProject, composeFleet, type Files, type Project } from './lib/compose-project.ts';

const noHost = await enterComposeHost();

/** Deploys a commit, and returns the output on one line. */
async function up(project: Project, files: Files, expected: 'passes' | 'stops', ...flags: string[]): Promise<string> {
  await project.commit(files);
  const { code, out, err } = await project.idunn('up', project.name, ...flags);
  assert.equal(code === 0 ? 'passes' : 'stops', expected, err + out);
  return (err + out).replaceAll(/\s+/g, ' ');
}

const app = (migration: string): string => `import { cpSync, mkdirSync, writeFileSync } from 'node:fs';
import { createServer } from 'node:http';
import { DatabaseSync } from 'node:sqlite';
for (const name of ['/uploads', '/backups']) mkdirSync(process.env.DATA + name, { recursive: true });
const database = new DatabaseSync(process.env.DATA + '/notes');
database.exec(\`PRAGMA journal_mode = WAL; CREATE TABLE IF NOT EXISTS users (name);
  CREATE TABLE IF NOT EXISTS notes (text); CREATE TABLE IF NOT EXISTS tags (name); ${migration}\`);
createServer(({ method, url }, response) => {
  if (method === 'POST') {
    for (const table of ['users', 'notes', 'tags']) database.exec(\`INSERT INTO \${table} VALUES (1)\`);
    writeFileSync(process.env.DATA + '/uploads' + url, '');
    cpSync('/etc/passwd', process.env.DATA + '/plugins/passwd');
    writeFileSync(process.env.DATA + '/backups' + url, '');
  }
  response.end(String(database.prepare('SELECT count(*) AS n FROM notes').get().n));
}).listen(80);
`;
const notes = (directory: string): string => `services:
  web:
    image: node:24
    command: [node, /app/app.mjs]
    stop_signal: SIGKILL
    environment: { DATA: ${directory} }
    ports: ["127.0.0.1:8080:80"]
    volumes: ["data:/data", "./app:/app"]
volumes: { data: {} }
`;

test('a version that does not find its SQLite database is stopped, and lost rows need consent', {
  skip: noHost,
}, async (t) => {
  const fleet = await composeFleet(t);
  await fleet.daemon();
  const pages = (text: string | null): Files => Object.fromEntries([1, 2, 3, 4].map((n) => [`app/pages/${n}`, text]));
  const project = await addProject(fleet, 'notes', {
    'compose.yaml': notes('/data'),
    'app/app.mjs': app(''),
    ...pages('text'),
  });
  await project.firstUp();
  const url = await project.url();
  for (const name of 'abcde') await fetch(`${url}/${name}`, { method: 'POST' });

  const elsewhere = await up(project, { 'compose.yaml': notes('/var/lib/notes') }, 'stops');
  assert.match(elsewhere, /second, empty database: \/var\/lib\/notes\/notes in the container web/);
  assert.match(elsewhere, /does not use notes in data, which has 15 rows/);

  const sound = await up(project, { 'compose.yaml': notes('/data'), ...pages(null) }, 'passes');
  assert.match(sound, /rows and files are all there/);
  const deleting = `${app('')}for (const path of ['uploads', 'backups/a', 'plugins'])
    (await import('node:fs')).rmSync('/data/' + path, { recursive: true, force: true });`;
  const deleted = await up(project, { 'app/app.mjs': deleting }, 'stops');
  assert.match(deleted, /--accept loss:data\/backups --accept loss:data\/uploads/);
  assert.doesNotMatch(deleted, /plugins/, 'the image has that file');
  const cascade = await up(project, { 'app/app.mjs': app('DELETE FROM tags') }, 'stops', '--yes', '--deploy-anyway');
  assert.match(cascade, /loses rows of notes in data: tags \(5 → 0 rows\).* --accept loss:tags/);
  await project.must('up', 'notes', '--accept', 'loss:tags');
  assert.equal(await (await fetch(url)).text(), '5');

  const backup = join(fleet.directory, 'notes.tar.gz');
  await project.must('backup', 'notes', '--to', backup);
  await project.must('down', 'notes');
  await project.must('restore', 'notes', '--from', backup);
  const onRestored = await up(project, { 'app/app.mjs': app('DELETE FROM notes WHERE rowid = 1') }, 'stops');
  assert.match(onRestored, /notes \(5 → 4 rows\).* --accept loss:notes/);
  assert.match(await up(project, { 'app/app.mjs': app('SELECT 1') }, 'passes'), /rows and files are all there/);
  assert.equal(await (await fetch(url)).text(), '5');
});

const shop = (statement: string): string => `services:
  web:
    image: busybox
    command: [httpd, -f, -h, /etc]
    stop_signal: SIGKILL
    ports: ["127.0.0.1:8080:80"]
    depends_on: { migrate: { condition: service_completed_successfully } }
  migrate:
    image: postgres:17
    entrypoint: [psql, "postgres://shop:password-of-the-shop@db/shop", -c, "${statement}"]
    depends_on: { db: { condition: service_healthy } }
${databaseService('17')}`;

test('a one-off migration that deletes rows in PostgreSQL is stopped, also after down, and one that renames is not', {
  skip: noHost || noImages('postgres:17'),
}, async (t) => {
  const fleet = await composeFleet(t);
  await fleet.daemon();
  const project = await addProject(fleet, 'shop', { 'compose.yaml': shop('SELECT 1'), 'init.sql': INIT_SQL });
  await project.firstUp();
  const thinned = await up(project, { 'compose.yaml': shop('DELETE FROM goods WHERE id <= 70') }, 'stops');
  assert.match(thinned, /loses rows of shop in db: goods \(20,000 → 19,930 rows\)/);
  const renamed = await up(project, { 'compose.yaml': shop('ALTER TABLE goods RENAME TO products') }, 'passes');
  assert.match(renamed, /counted rows, of which 1 table or folder shrank or moved/);
  assert.doesNotMatch(renamed, /loses/);

  await project.must('down', 'shop');
  const whileDown = await up(project, { 'compose.yaml': shop('TRUNCATE products') }, 'stops');
  assert.match(whileDown, /loses nearly all rows of shop in db: products \(20,000 → 0 rows\)/);
  assert.match(await up(project, { 'compose.yaml': shop('SELECT 2') }, 'passes'), /rows are all there/);
});

test('rows that the live app deletes while the copy is made raise no suspicion', {
  skip: noHost || noImages('postgres:17'),
}, async (t) => {
  const fleet = await composeFleet(t);
  await fleet.daemon();
  const project = await addProject(fleet, 'shop', { 'compose.yaml': shop('SELECT 1'), 'init.sql': INIT_SQL });
  await project.firstUp();
  // Only the live server runs this.
  const pruning = `DO $$ BEGIN LOOP
    DELETE FROM goods WHERE id = (SELECT min(id) FROM goods); COMMIT; PERFORM pg_sleep(0.02);
  END LOOP; END $$`;
  const { db = assert.fail('db has no container') } = await project.containers();
  await docker('exec', '--detach', db.id, 'psql', '-U', 'shop', '-c', pruning);
  const sound = await up(project, { 'compose.yaml': shop('SELECT 2') }, 'passes');
  assert.match(sound, /rows are all there/);
  assert.ok(Number(await sql(project, 'SELECT min(id) FROM goods')) > 10, 'the live server has pruned');
});
