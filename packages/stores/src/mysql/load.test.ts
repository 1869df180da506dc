import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';
import { must } from '@idunn/authority/testing';
import { clientWords, findMysqlProgram } from './programs.ts';
import { mysqlContent } from './testing/content.ts';
import { said, served } from './testing/served.ts';
import { addressOf, mysqlAt, mysqlScriptAt, startMysql, TESTED_MYSQL, vendorDump } from './testing/server.ts';

const LARGE = String.raw`SET sql_mode = 'ALLOW_INVALID_DATES';
  CREATE TABLE log (a longblob, b longtext, c longtext CHARSET latin1, d json, day date);
  INSERT INTO log VALUES (REPEAT(x'00ff5c27', 200000), REPEAT('😀\\', 150000), REPEAT('é', 999),
    JSON_ARRAY(REPEAT('é', 999)), '2026-02-30')`;
const PROGRAMS = `DELETE FROM log; CREATE TABLE sale (log int);
  CREATE TRIGGER noted AFTER INSERT ON sale FOR EACH ROW INSERT INTO prod.log (a) VALUES (NEW.log);
  CREATE TRIGGER prod.sound AFTER DELETE ON prod.sale FOR EACH ROW INSERT INTO log (a) VALUES (OLD.log);
  CREATE FUNCTION total() RETURNS int READS SQL DATA RETURN (SELECT COUNT(*) FROM \`prod\`.\`sale\`);
  CREATE EVENT tidy ON SCHEDULE AT '2037-01-01' DO DELETE FROM prod.log`;

for (const version of TESTED_MYSQL) {
  test(`dumps of ${version.product} ${version.major}`, { skip: version.skip }, async (t) => {
    const server = await startMysql(t, version, { max_allowed_packet: '1M' });
    const [prod, shop] = [await served(t, server, { stateId: 'prod' }), await served(t, server)];
    const [root, file] = [server.root.replace('/#', '/prod#'), join(shop.state.root, 'dump.sql')];
    async function dumped(...words: string[]): Promise<string> {
      writeFileSync(file, await vendorDump(version, root, ['--routines', '--events', ...words]), 'latin1');
      return file;
    }
    await mysqlScriptAt(prod.url, LARGE);
    const before = await mysqlContent(root);

    await t.test('the vendor’s dump, as in older backups, loads with a row larger than a packet', async () => {
      for (const option of ['--databases', '--hex-blob']) {
        await prod.restore(option, await dumped(option));
        assert.deepEqual(await mysqlContent(root), before);
      }
    });

    await t.test('a value larger than a packet is refused, and does not become NULL', async () => {
      const insert = `INSERT INTO t VALUES ('${'x'.repeat(2 ** 20 + 1)}')`;
      writeFileSync(file, `CREATE TABLE \`t\` (a longblob); SET sql_mode = ''; ${insert};`);
      assert.match(said(await shop.load('huge', file)), /larger than max_allowed_packet/);
    });

    await t.test('the vendor’s client loads Idunn’s dump', async () => {
      const { argv, variables } = clientWords(version, addressOf(root));
      const client = must(await findMysqlProgram('client', version, version.bin));
      await mysqlAt(root, 'CREATE PROCEDURE two() BEGIN DO 1; DO 2; END', 'CREATE VIEW days AS SELECT day FROM log');
      const [content, input] = [await mysqlContent(root), readFileSync((await prod.dump()).dump ?? '')];
      await mysqlAt(root, 'DROP DATABASE prod');
      execFileSync(client.file, argv, { env: variables, input });
      assert.deepEqual(await mysqlContent(root), content);
    });

    await t.test('each program that names the old database is reported, whatever the dump’s options', async () => {
      await mysqlScriptAt(await prod.serve(), PROGRAMS);
      for (const option of ['--databases', '--skip-comments', '--skip-opt', '--skip-set-charset', '--no-autocommit']) {
        const warnings = must(await shop.load('names', await dumped('--skip-comments', option)));
        const named = warnings.map((warning) => /^The (.*) names the database prod,/.exec(warning)?.[1] ?? warning);
        assert.deepEqual(named.toSorted(), ['event tidy', 'function total', 'trigger noted'], option);
      }
      assert.deepEqual(must(await prod.load('own', file)), []);
    });

    await t.test('a dump that marks no end loads, and names the tables that it lacks', async () => {
      await dumped('--compact', '--ignore-table=prod.sale');
      assert.match(must(await prod.load('compact', file)).join(), /cannot tell whether.* lacks .*: sale\.$/);
    });

    await t.test('a view loses the old database’s name, or is named in the refusal', async () => {
      await mysqlAt(
        root,
        'CREATE FUNCTION seven() RETURNS int NO SQL RETURN 7',
        'CREATE VIEW mixed AS SELECT prod.seven() AS n FROM log, information_schema.ENGINES',
      );
      assert.match(said(await shop.load('view', await dumped())), /denied.*in the view mixed/);
      assert.deepEqual(
        await mysqlAt(await shop.restore('view', await dumped('--databases')), 'SELECT * FROM mixed'),
        [],
      );
    });
  });
}
