import { storeContract } from '../store/testing/contract.ts';
import { mysqlAt, mysqlSite, startMysql, TESTED_MYSQL } from './testing/server.ts';

for (const version of TESTED_MYSQL) {
  storeContract(
    'mysql',
    async (t) => {
      t.diagnostic(`${version.product} ${version.major}`);
      return {
        ...mysqlSite(t, await startMysql(t, version)),
        table: 'db/notes',
        reach: ({ url, socket }) => `${url}#${socket}`,
        add: ({ url }, name) =>
          mysqlAt(url, 'CREATE TABLE IF NOT EXISTS notes (name text)', `INSERT INTO notes VALUES ('${name}')`),
        list: ({ url }) => mysqlAt(url, 'SELECT name FROM notes ORDER BY name'),
      };
    },
    version.skip,
  );
}
