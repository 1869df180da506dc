import assert from 'node:assert/strict';
import { test } from 'node:test';
import { doubtsOf, type Files, proposedFor, storesOf, variableOf } from '../testing/proposed.ts';

const node = (names: readonly string[], source = ''): Files => ({
  'package.json': JSON.stringify({ dependencies: Object.fromEntries(names.map((name) => [name, '1'])) }),
  'server.js': source,
});
const python = (requirements: string, source: string): Files => ({
  'requirements.txt': requirements,
  'app.py': source,
});
const keepsNothing = (files: Files): boolean =>
  proposedFor(files).guesses.some(({ what }) => what === 'it keeps no state');

test('"it keeps no state" is said only where every source and package was looked at', () => {
  assert.ok(keepsNothing(node(['express'])));
  assert.ok(keepsNothing(python('flask', '')));
  for (const [files, doubt] of [
    [node(['express', 'some-library']), /does not know what some-library may store/],
    [node(['drizzle-orm']), /drizzle-orm, which works with a database/],
    [node(['lowdb']), /keeps data in files/],
    [node(['multer']), /accepts uploads/],
    [node([], "writeFileSync('/var/lib/a', text)"), /writes a file/],
    [python('', 'Path(name).write_text("a")'), /writes a file/],
    [{ Gemfile: "gem 'sinatra'", 'app.rb': '' }, /cannot tell what app\.rb writes/],
  ] as const) {
    assert.ok(!keepsNothing(files), doubt.source);
    assert.match(doubtsOf(proposedFor(files)), doubt);
  }
  assert.match(doubtsOf(proposedFor(node([]), {}, { tracked: ['server.js', 'huge.js'] })), /did not read huge\.js/);
});

test('SQLite is found by a driver in any manifest, or by an address', () => {
  for (const files of [
    node(['@libsql/client']),
    python('SQLAlchemy', "create_engine(os.environ.get('DATABASE_URL', 'sqlite:///notes.db'))"),
    { 'go.mod': 'module a\n\nrequire modernc.org/sqlite v1.46.1 // indirect\n', 'main.go': 'package main\n' },
    { Gemfile: "gem 'sqlite3'\r\n", 'app.rb': '' },
    { 'Cargo.toml': '[package]\nname = "a"\n[dependencies]\nrusqlite = "0.3"\n', 'src/main.rs': '' },
  ])
    assert.match(storesOf(proposedFor(files)).join(), /^sqlite /, JSON.stringify(files));
  assert.deepEqual(storesOf(proposedFor({ Gemfile: "group :test do\n  gem 'sqlite3'\nend\n", 'app.rb': '' })), []);
});

test('a database at a fixed path of the program appears there, unless that path is put together', () => {
  for (const [files, store] of [
    [python('', 'import sqlite3\nsqlite3.connect("notes.db")'), 'sqlite notes.db at notes.db'],
    [python('sqlalchemy', 'create_engine("sqlite:///./data/a.db")'), 'sqlite a.db at data/a.db'],
    [python('Flask_SQLAlchemy', 'URI = "sqlite:///a.db"'), 'sqlite a.db at instance/a.db'],
    [{ ...node(['sqlite3']), 'lib/db.js': "open(join(__dirname, '../a.db'))" }, 'sqlite a.db at a.db'],
    [node(['sqlite3'], "open(join(home, 'a.db'))"), 'sqlite a.db'],
    [node(['sqlite3'], "open('/var/lib/a.db')"), 'sqlite a.db'],
  ] as const)
    assert.deepEqual(storesOf(proposedFor(files)), [store]);
});

test('a database server is named, and its address is not taken for a store or for the port of the program', () => {
  const source = 'process.env.DATABASE_URL; process.env.DB_HOST; process.env.REDIS_PORT';
  const proposal = proposedFor(node(['pg', 'ioredis', 'sqlite3'], source), { postgres: false });
  assert.match(doubtsOf(proposal), /PostgreSQL server \(package\.json needs pg\).*not fence or back up/);
  assert.match(doubtsOf(proposal), /Redis server/);
  assert.deepEqual(storesOf(proposal), []);
  for (const name of ['DATABASE_URL', 'DB_HOST', 'REDIS_PORT']) assert.equal(variableOf(proposal, name), undefined);
});
