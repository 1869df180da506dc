import assert from 'node:assert/strict';
import { mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { type TestContext, test } from 'node:test';
import { judgeDatabase } from '@idunn/kernel/state-files';
import { asProgram, cipherText, PECULIAR } from '@idunn/kernel/testing';

const PAGE = 4_096;
/** Its tree is page 2, and its one record ends that page with a header of 2 bytes and a text of 4. */
const FIRST = "CREATE TABLE first (text); INSERT INTO first VALUES ('text');";

function made(t: TestContext, statements: string): string {
  const directory = mkdtempSync(join(tmpdir(), 'idunn judge '));
  t.after(() => rmSync(directory, { recursive: true }));
  asProgram(join(directory, 'app.db'), statements);
  return join(directory, 'app.db');
}

function kindWith(file: string, bytes: Buffer): string {
  writeFileSync(file, bytes);
  return judgeDatabase(file, 'quick').kind;
}

for (const [what, statements] of Object.entries(PECULIAR)) {
  test(`a database with ${what} is refused only if its file is broken`, (t) => {
    for (const mode of ['wal', 'delete']) {
      const file = made(t, `PRAGMA journal_mode = ${mode}; ${FIRST} ${statements}`);
      const whole = readFileSync(file);
      // SQLite passes over a table whose module it lacks.
      assert.equal(judgeDatabase(file).kind, what === 'its own module' ? 'sound' : 'doubtful');
      assert.equal('isCertain' in judgeDatabase(file), false);
      assert.notEqual(judgeDatabase(file, 'quick').kind, 'damaged');
      assert.deepEqual([readFileSync(file).equals(whole), readdirSync(dirname(file))], [true, ['app.db']]);
      assert.equal(kindWith(file, Buffer.from(whole).fill(0xff, PAGE, PAGE + 20)), 'damaged', 'a page');
      assert.equal(kindWith(file, Buffer.from(whole).fill(0x7f, 2 * PAGE - 5, 2 * PAGE - 4)), 'damaged', 'a record');
      assert.equal(kindWith(file, whole.subarray(0, -PAGE)), 'damaged', 'cut short');
    }
  });
}

test('an encrypted database is not called damaged, and one whose header was overwritten is', (t) => {
  const file = made(t, `${FIRST} CREATE TABLE photos (bytes); INSERT INTO photos VALUES (randomblob(100000))`);
  const whole = readFileSync(file);
  assert.equal(judgeDatabase(file).kind, 'sound');
  assert.equal(kindWith(file, cipherText(20 * PAGE)), 'doubtful');
  assert.equal(judgeDatabase(file, 'quick', true).kind, 'damaged', 'Idunn has a table in it');
  assert.equal(kindWith(file, cipherText(2_048)), 'doubtful');
  assert.equal(kindWith(file, Buffer.concat([cipherText(PAGE), Buffer.alloc(5 * PAGE)])), 'damaged');
  const plainHeader = Buffer.from(whole.subarray(0, 32)).fill(80, 20, 21);
  assert.equal(kindWith(file, Buffer.concat([plainHeader, cipherText(3 * PAGE - 32)])), 'doubtful');
  assert.equal(kindWith(file, Buffer.concat([cipherText(PAGE), whole.subarray(PAGE)])), 'damaged');
  assert.equal(kindWith(file, Buffer.alloc(2 * PAGE)), 'damaged');
  assert.equal(kindWith(file, Buffer.alloc(0)), 'sound');
});

test('a schema that no SQLite can read is damage', (t) => {
  const file = made(t, FIRST);
  const whole = readFileSync(file);
  const at = whole.indexOf('CREATE TABLE first');
  for (const [byte, from] of [
    [0, 0],
    [0, 15],
    [0, 20],
    [1, 12],
    [0x20, 24],
    [0x41, 0],
  ] as const) {
    assert.equal(kindWith(file, Buffer.from(whole).fill(byte, at + from, at + from + 1)), 'damaged', `at ${from}`);
  }
});

test('rows that break a constraint or an index without a function do so for certain', (t) => {
  const rows = 'CREATE TABLE a (b INT, c); INSERT INTO a VALUES (NULL, 1), (2, 1); CREATE INDEX by_c ON a (c)';
  for (const [from, to] of [
    ['b INT', 'b INT NOT NULL'],
    ['b INT', 'b INT CHECK (b > 5)'],
    ['a (c)', 'a (b)'],
    ['CREATE INDEX', 'CREATE UNIQUE INDEX'],
  ]) {
    const edit = `PRAGMA writable_schema = ON; UPDATE sqlite_schema SET sql = replace(sql, '${from}', '${to}')`;
    assert.partialDeepStrictEqual(judgeDatabase(made(t, `${rows}; ${edit}`)), { kind: 'doubtful', isCertain: true });
  }
});
