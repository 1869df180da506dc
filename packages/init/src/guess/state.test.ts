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

test('that it keeps no files is only a suspicion', () => {
  assert.equal(
    proposedFor(node(['express'])).guesses.find(({ what }) => what === 'it keeps no files')?.kind,
    'suspected',
  );
  assert.match(doubtsOf(proposedFor(node(['multer']))), /accepts uploads/);
});

test('a driver for SQLite in any manifest is a doubt, and no file is invented for it', () => {
  for (const files of [
    node(['@libsql/client']),
    { 'go.mod': 'module a\n\nrequire modernc.org/sqlite v1.46.1 // indirect\n', 'main.go': 'package main\n' },
    { Gemfile: "gem 'sqlite3'\r\n", 'app.rb': '' },
    { 'Cargo.toml': '[package]\nname = "a"\n[dependencies]\nrusqlite = "0.3"\n', 'src/main.rs': '' },
  ]) {
    assert.match(doubtsOf(proposedFor(files)), /nothing tells the program where its data is/);
    assert.deepEqual(storesOf(proposedFor(files)), []);
  }
  assert.doesNotMatch(
    doubtsOf(proposedFor({ Gemfile: "group :test do\n  gem 'sqlite3'\nend\n", 'app.rb': '' })),
    /its data/,
  );
});

test('a database at a fixed path of the program appears there, unless that path is put together', () => {
  for (const [files, store] of [
    [python('', 'import sqlite3\nsqlite3.connect("notes.db")'), 'sqlite notes.db at notes.db'],
    [python('sqlalchemy', 'create_engine("sqlite:///./data/a.db")'), 'files data at data,sqlite data/a.db'],
    [python('Flask_SQLAlchemy', 'URI = "sqlite:///a.db"'), 'files instance at instance,sqlite instance/a.db'],
    [
      { ...node(['sqlite3'], "require('./lib/db')"), 'lib/db.js': "open(join(__dirname, '../a.db'))" },
      'sqlite a.db at a.db',
    ],
    [node(['sqlite3'], "open(join(home, 'a.db'))"), ''],
    [node(['sqlite3'], "open('/var/lib/a.db')"), ''],
  ] as const)
    assert.equal(storesOf(proposedFor(files)).join(), store);
});

test('a database server is named, and its address is not taken for a store or for the port of the program', () => {
  const source = 'process.env.DATABASE_URL; process.env.DB_HOST; process.env.REDIS_PORT';
  const proposal = proposedFor(node(['pg', 'ioredis', 'sqlite3'], source), { postgres: false });
  assert.match(doubtsOf(proposal), /PostgreSQL server \(package\.json needs pg\).*not fence or back up/);
  assert.match(doubtsOf(proposal), /Redis server/);
  assert.deepEqual(storesOf(proposal), []);
  for (const name of ['DATABASE_URL', 'DB_HOST', 'REDIS_PORT']) assert.equal(variableOf(proposal, name), undefined);
});
