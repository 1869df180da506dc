import assert from 'node:assert/strict';
import { Readable } from 'node:stream';
import { test } from 'node:test';
import { remedyFor, remedyForError } from './faults.ts';
import { stepOf } from './script.ts';
import { statementsOf } from './statements.ts';
import { parseAdminUrl } from './url.ts';

async function split(script: string, size = script.length) {
  const chunks = (script.match(new RegExp(`[^]{1,${size}}`, 'g')) ?? []).map((one) => Buffer.from(one, 'latin1'));
  return Array.fromAsync(statementsOf(Readable.from(chunks)));
}

test('a script is split as the client would, wherever its chunks end', async () => {
  const statements = [
    String.raw`INSERT INTO t VALUES (1,'a;\'b\\'),(2,"(;"),(3,'it''s -- ;')`,
    '/*!40101 SET NAMES utf8 */',
    "CREATE PROCEDURE `a;b`() BEGIN -- don't;;\n SELECT 1--1; /* ;; ' */ END",
    "/*!50003 SET sql_mode = 'NO_BACKSLASH_ESCAPES' */ ",
    String.raw`SELECT '\'`,
  ];
  const [insert, names, procedure, ...rest] = statements;
  const script =
    `/*M!999999\\- enable the sandbox mode */ \n-- it's\n${insert};\n# ;\n${names};\n` +
    `DELIMITER ;;\n${procedure};;\ndelimiter ;\n${rest.join(';\n')};\n-- end`;
  for (const size of [1, 2, 3, 7, 50, 10_000]) {
    const found = await split(script, size);
    assert.deepEqual(found, statements, `in chunks of ${size}`);
  }
});

test('a client’s command is refused, and so is a dump that is cut off', async () => {
  for (const line of ['\\! true', 'system true', 'source other.sql'])
    await assert.rejects(split(`SELECT 1;\n${line}\nSELECT 2;`), /client’s command/);
  for (const script of ["INSERT INTO t VALUES ('a;", 'SELECT 1']) await assert.rejects(split(script), /cut off/);
});

test('a definer and a trigger’s database are left out, and the same words in a body or a row stay', () => {
  const body = "FOR EACH ROW SET NEW.a = 'DEFINER=`root`@`%` ON shop.t' */";
  const text = `/*!50003 CREATE*/ /*!50017 */ /*!50003 TRIGGER g BEFORE INSERT ON t ${body}`;
  const dumped = text
    .replace('*/ /*!50003 TRIGGER g', 'DEFINER=`r`@`%`*/ /*!50003 TRIGGER shop.g')
    .replace('ON t', 'ON `shop`.t');
  assert.deepEqual(stepOf(dumped), { kind: 'program', text, trial: text });
  const row = "INSERT INTO t VALUES ('CREATE DEFINER=`root`@`%` VIEW')";
  assert.deepEqual(stepOf(row), { kind: 'run', text: row });
  for (const line of [
    "SET @@GLOBAL.GTID_PURGED=/*!80000 '+'*/ 'a:1'",
    'SET @@SESSION.SQL_LOG_BIN= 0',
    'DROP DATABASE x',
  ])
    assert.deepEqual(stepOf(line), { kind: 'skip' });
});

test('a temporary server that may not make its directory is told of AppArmor', () => {
  const denied = (path: string) => `mysqld: Can't create directory '${path}' (OS errno 13 - Permission denied)`;
  assert.match(remedyFor(denied('/srv/fleet/.database-copies/1/data/')) ?? '', /apparmor_parser/);
  assert.equal(remedyFor(denied('/srv/shop/uploads/')), null);
});

test('a URL that may ask for TLS in other words is refused', () => {
  assert.equal(parseAdminUrl('mysql://a:b@db.example?ssl=true', 's').ok, false);
  const value = { host: '127.0.0.1', port: 3306, user: 'a', password: '@', tls: 'VERIFY_CA', authority: '/ca' };
  assert.deepEqual(parseAdminUrl('mysql://a:%40@localhost/x?ssl-ca=/ca\n', 's'), { ok: true, value });
});

test('a dump that is cut off gets its remedy by the error’s class', async () => {
  assert.match(String(await split('SELECT 1').catch(remedyForError)), /^Dump the database again/);
  assert.equal(remedyForError(new Error('it is cut off')), null);
});
