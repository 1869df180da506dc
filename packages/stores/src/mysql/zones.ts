// A new server knows no time zone by name. `CONVERT_TZ` then answers NULL, and `SET time_zone` fails.

import { dirname, join } from 'node:path';
import { Readable } from 'node:stream';
import { filtered } from '../server/packings.ts';
import type { Session } from '../server/session.ts';
import { withSession } from './connection.ts';
import { rowsOf } from './dump/rows.ts';
import { withSource } from './dump/source.ts';
import { columnsOf } from './dump/values.ts';
import type { MysqlProgram } from './programs.ts';
import { statementsOf } from './statements.ts';
import type { MysqlAddress } from './url.ts';

const TABLES = ['', '_name', '_transition', '_transition_type'].map((end) => `time_zone${end}`);
const CONVERTERS = { MySQL: 'mysql_tzinfo_to_sql', MariaDB: 'mariadb-tzinfo-to-sql' } as const;

function runAll(admin: MysqlAddress, statements: AsyncIterable<string>, signal: AbortSignal): Promise<void> {
  async function run(session: Session): Promise<void> {
    for await (const statement of statements) await session.query(statement);
  }
  return withSession({ ...admin, database: 'mysql' }, run, { sendsBytes: true, signal });
}

/** Gives a temporary server the time zones of a live one. */
export function copyZones(from: MysqlAddress, to: MysqlAddress, signal: AbortSignal): Promise<void> {
  return withSource({ admin: from, name: 'mysql' }, signal, async (source) => {
    for (const name of TABLES) {
      const table = { name, type: 'BASE TABLE', engine: null } as const;
      await runAll(to, rowsOf(source, table, await columnsOf(source, name)), signal);
    }
  });
}

/** Gives a temporary server the machine's time zones, as a server of `idunn add` has them. Throws if there are none. */
export function loadZones({ product, file }: MysqlProgram, to: MysqlAddress, signal: AbortSignal): Promise<void> {
  const converter = join(dirname(file), '../bin', CONVERTERS[product]);
  return runAll(to, statementsOf(filtered(Readable.from([]), converter, ['/usr/share/zoneinfo'])), signal);
}
