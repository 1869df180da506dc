import { storeContract } from '../store/testing/contract.ts';
import { mysqlContent } from './testing/content.ts';
import { mysqlAt, mysqlScriptAt, mysqlSite, startMysql, TESTED_MYSQL, vendorDump } from './testing/server.ts';
import { mysqlSituations } from './testing/situations.ts';

/** With a small packet, values at the limit are quick to test. */
const SETTINGS = { max_allowed_packet: '2M', default_time_zone: '-03:30' };

for (const version of TESTED_MYSQL) {
  storeContract(
    'mysql',
    async (t) => {
      t.diagnostic(`${version.product} ${version.major}`);
      const server = await startMysql(t, version, SETTINGS);
      const root = server.root.replace('/#', '/shop#');
      const setPacket = (mib: number) => mysqlAt(root, `SET GLOBAL max_allowed_packet = ${mib} * 1048576`);
      return {
        ...mysqlSite(t, server, { stateId: 'shop' }),
        table: 'db/notes',
        reach: ({ url, socket }) => `${url}#${socket}`,
        add: ({ url }, name) =>
          mysqlAt(url, 'CREATE TABLE IF NOT EXISTS notes (name text)', `INSERT INTO notes VALUES ('${name}')`),
        list: ({ url }) => mysqlAt(url, 'SELECT name FROM notes ORDER BY name'),
        situations: mysqlSituations(version),
        run: ({ url }, script, who) => mysqlScriptAt(who === 'owner' ? url : root, script),
        content: () => mysqlContent(root),
        vendorDumps: () => Promise.all([[], ['--skip-comments']].map((words) => vendorDump(version, root, words))),
        inexactValue: `SET time_zone = '+09:00';
          CREATE TABLE inexact (at timestamp NULL, day date AS (DATE(at)) STORED);
          INSERT INTO inexact (at) VALUES ('2026-01-01 01:00')`,
        blockUndo: () => setPacket(1).then(() => () => setPacket(2)),
      };
    },
    version.skip,
  );
}
