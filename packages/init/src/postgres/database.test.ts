import assert from 'node:assert/strict';
import { test } from 'node:test';
import { doubtsOf, type Files, loginsOf, proposedFor, releaseOf } from '../testing/proposed.ts';

const node = (packages: string, source: string, more: Files = {}): Files => ({
  'package.json': JSON.stringify({ dependencies: Object.fromEntries(packages.split(' ').map((name) => [name, '1'])) }),
  'package-lock.json': '{}',
  'server.js': `${source}\napp.get('/health').listen(process.env.PORT)`,
  ...more,
});
const URL = 'process.env.DATABASE_URL';
const SEPARATE = 'const { DB_HOST, DB_USER, DB_PASSWORD, DB_NAME } = process.env';
const PRISMA = {
  'prisma/schema.prisma':
    'datasource db {\n provider = "postgresql"\n url = env("POOLED")\n directUrl = env("DIRECT")\n}',
  'prisma/migrations/1/migration.sql': '',
};
const DRIZZLE = { 'drizzle.config.ts': `dialect: 'postgresql', url: ${URL}!`, 'drizzle/0000.sql': '' };
const KNEX = { 'knexfile.js': `development: { client: 'sqlite3' }, production: ${URL}`, 'migrations/1_notes.js': '' };
const GO = {
  'go.mod': 'module shop\nrequire github.com/jackc/pgx/v5 v5.7.0',
  'main.go': 'package main\nfunc main() { getenv("DATABASE_URL"); os.Getenv("PORT"); http.HandleFunc("/health") }',
};

for (const [name, files, logins, release] of [
  ['Prisma', node('prisma', '', PRISMA), 'POOLED=url DIRECT=url', /migrate deploy$/],
  ['Drizzle', node('drizzle-kit postgres', URL, DRIZZLE), 'DATABASE_URL=url', /bin\.cjs migrate$/],
  ['knex', node('knex pg', '', KNEX), 'DATABASE_URL=url', /migrate:latest/],
  ['Go with pgx', GO, 'DATABASE_URL=url', /^$/],
  ['a Procfile', node('pg', URL, { Procfile: 'release: node up.js', 'up.js': '' }), 'DATABASE_URL=url', /up\.js/],
  [
    'a login in parts',
    node('pg', SEPARATE),
    'DB_HOST=host DB_USER=user DB_PASSWORD=password DB_NAME=database PGPORT=port',
    /^$/,
  ],
  [
    'a bare pool',
    node('pg', 'new Pool()'),
    'PGHOST=host PGPORT=port PGUSER=user PGPASSWORD=password PGDATABASE=database',
    /^$/,
  ],
] as const) {
  test(`${name} gets a PostgreSQL store, with nothing left to do by hand`, () => {
    const proposal = proposedFor(files);
    assert.deepEqual([proposal.postgres, loginsOf(proposal)], [{ id: 'db', overlap: true }, logins]);
    assert.match(releaseOf(proposal) ?? '', release);
    assert.deepEqual([doubtsOf(proposal), proposal.open], ['', []]);
  });
}

test('a database that the user names, or that Idunn could give no login for, stays the user’s', () => {
  for (const proposal of [
    proposedFor(node('pg', URL), { start: ['DATABASE_URL=postgres://db.example.com/shop', 'node', 'server.js'] }),
    proposedFor(node('prisma', '', PRISMA), { postgres: false }),
    proposedFor(node('pg', URL), { asItIs: true }),
    proposedFor(node('pg', "new Pool({ host: 'db.example.com' })")),
    proposedFor(node('drizzle-kit @neondatabase/serverless', URL, DRIZZLE)),
  ]) {
    assert.deepEqual([proposal.postgres, loginsOf(proposal), releaseOf(proposal)], [undefined, '', undefined]);
    assert.match(
      doubtsOf(proposal),
      /PostgreSQL server.*does not fence|neither keeps|shows no database|not show where/,
    );
  }
});

test('an app with files gets no release command for a database of which a rehearsal has no copy', () => {
  const files = {
    Procfile: 'web: node server.js\nrelease: node migrate.js',
    'migrate.js': '',
    'compose.yml': 'services:\n  web:\n    build: .\n    depends_on: [db]\n  db:\n    image: mysql:8',
    Dockerfile: 'FROM node\nWORKDIR /app\nCOPY . .\nVOLUME /app/uploads\nCMD ["node", "server.js"]',
  };
  const proposal = proposedFor(node('mysql2', URL, files));
  assert.deepEqual([proposal.stores.length, releaseOf(proposal)], [1, undefined]);
  assert.match(doubtsOf(proposal), /migrate\.js.*only on state that it keeps/);
});

test('a volume named db does not take the id of the PostgreSQL store', () => {
  const Dockerfile = 'FROM node\nWORKDIR /app\nCOPY . .\nVOLUME /app/db\nCMD ["node", "server.js"]';
  const { postgres, stores } = proposedFor(node('pg', URL, { Dockerfile }), { postgres: true });
  assert.deepEqual([postgres?.id, stores.map(({ id }) => id)], ['db', ['db-1']]);
});

test('drivers for several servers choose none, and are left to the trial', () => {
  const proposal = proposedFor(node('pg mysql2 mongodb', URL));
  assert.deepEqual([proposal.postgres, doubtsOf(proposal)], [undefined, '']);
});

test('the URL names the driver that SQLAlchemy would not choose', () => {
  const url = (driver: string): string =>
    loginsOf(proposedFor({ 'requirements.txt': `sqlalchemy\n${driver}`, 'app.py': 'os.getenv("DATABASE_URL")' }));
  assert.equal(
    url('psycopg[binary]'),
    'DATABASE_URL=postgresql+psycopg://user:password@host:port/database?sslmode=sslmode',
  );
  assert.match(url('asyncpg'), /=postgresql\+asyncpg:/);
  assert.equal(url('psycopg2-binary'), 'DATABASE_URL=url');
});

test('--postgres replaces the SQLite file that a URL defaults to', () => {
  const files = node('pg sqlite3', `${URL} ?? 'sqlite:shop.db'`);
  assert.equal(proposedFor(files).postgres, undefined);
  assert.deepEqual(proposedFor(files, { postgres: true }).postgres, { id: 'db', overlap: true });
});

test('--postgres says so if the framework’s settings name another database', () => {
  const files = node('drizzle-kit', URL, { ...DRIZZLE, 'drizzle.config.ts': `dialect: 'mysql', url: ${URL}` });
  assert.match(doubtsOf(proposedFor(files, { postgres: true })), /gets no PostgreSQL store/);
});

test('without control groups, init says that nothing creates the tables', () => {
  const doubts = (controlGroups: boolean) => doubtsOf(proposedFor(node('knex pg', '', KNEX), {}, { controlGroups }));
  assert.match(doubts(false), /nothing creates the tables/);
  assert.doesNotMatch(doubts(true), /tables/);
});

test('a knexfile without a connection gives no release command', () => {
  const files = node('knex pg', URL, { ...KNEX, 'knexfile.js': 'export default { migrations: {} }' });
  const { postgres, releaseCommand } = proposedFor(files);
  assert.deepEqual([postgres?.id, releaseCommand], ['db', undefined]);
});
