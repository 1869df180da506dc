import { execFile } from 'node:child_process';
import { generateKeyPairSync, randomBytes } from 'node:crypto';
import { existsSync, mkdtempSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { Readable } from 'node:stream';
import { promisify } from 'node:util';
import { must } from '@idunn/authority/testing';
import type { StateContract } from '@idunn/config';
import { ok, systemClock, systemTimers } from '@idunn/kernel';
import { removeTree } from '@idunn/kernel/ownership';
import { freePort } from '@idunn/system';
import { ServerPlaces } from '../../server/temporary.ts';
import { createSqliteLease } from '../../sqlite-lease/driver.ts';
import { withSession } from '../connection.ts';
import { withMysql } from '../lease.ts';
import { clientWords, findMysqlProgram, type MysqlVersion } from '../programs.ts';
import { statementsOf } from '../statements.ts';
import { createMysqlStore } from '../store.ts';
import { type MysqlSettings, startTemporary } from '../temporary-server.ts';
import { fromBytes } from '../text.ts';
import { type MysqlAddress, parseAdminUrl } from '../url.ts';

const CACHE =
  process.env['IDUNN_TEST_MYSQL'] ??
  (process.getuid?.() === 0
    ? '/var/cache/idunn-tests/mysql'
    : join(import.meta.dirname, '../../../../../node_modules/.cache/mysql'));

export interface TestedMysql extends MysqlVersion {
  readonly bin: string;
  readonly skip: string | false;
}

const tested = (product: MysqlVersion['product'], major: number, bin: string, program: string): TestedMysql => ({
  product,
  major,
  minor: 0,
  bin,
  skip: !existsSync(join(bin, program)) && `${product} ${major} is not installed`,
});

/** Debian's MariaDB, and conda-forge's MySQL, which `npm run verify -- --all` installs. */
export const TESTED_MYSQL: readonly TestedMysql[] = [
  tested('MariaDB', 10, '/usr/sbin', 'mariadbd'),
  ...[8, 9].map((major) => tested('MySQL', major, join(CACHE, `${major}/bin`), 'mysqld')),
];

type Ends = { after(end: () => Promise<unknown>): void };

/** The fragment of a test's URL is the server's socket. */
export function addressOf(url: string): MysqlAddress {
  const [plain = '', socket] = url.split('#');
  return {
    ...must(parseAdminUrl(plain, 'url')),
    database: new URL(plain).pathname.slice(1),
    ...(socket && { socket }),
  };
}

export async function mysqlScriptAt(url: string, script: string): Promise<unknown[]> {
  const statements = await Array.fromAsync(statementsOf(Readable.from([Buffer.from(`${script}\n;`)])));
  return mysqlAt(url, ...statements.map(fromBytes));
}

/** What the server's own tool writes for the URL's database, as a byte string. */
export async function vendorDump(version: TestedMysql, url: string, words: readonly string[]): Promise<string> {
  const address = addressOf(url);
  const { argv, variables } = clientWords(version, address);
  const program = version.product === 'MySQL' ? join(version.bin, 'mysqldump') : '/usr/bin/mariadb-dump';
  const options = { env: variables, encoding: 'latin1', maxBuffer: 2 ** 26 } as const;
  return (await promisify(execFile)(program, [...argv, ...words, address.database ?? ''], options)).stdout;
}

/** Runs statements in one session, and returns the first column of the last one. */
export function mysqlAt(url: string, ...statements: readonly string[]): Promise<unknown[]> {
  return withSession(addressOf(url), async (session) => {
    let rows: readonly object[] = [];
    for (const statement of statements) rows = await session.query<object>(statement);
    return rows.map((row) => Object.values(row)[0]);
  });
}

/** A server on a loopback port. `url` has no more privileges than the administrator of a hosted server. */
export async function startMysql(t: Ends, version: TestedMysql, settings: MysqlSettings = {}) {
  const top = join(tmpdir(), `idunn-my-${randomBytes(4).toString('hex')}`);
  const [undo, places] = [new AsyncDisposableStack(), new ServerPlaces({ data: `${top}.data`, sockets: `${top}.my` })];
  for (const end of ['.data', '.my']) undo.defer(() => removeTree(top + end));
  t.after(() => undo.disposeAsync());
  const [program, port] = [must(await findMysqlProgram('server', version, version.bin)), await freePort()];
  const listening = { skip_networking: '0', bind_address: '127.0.0.1', port: String(port), event_scheduler: '1' };
  const signal = new AbortController().signal;
  const { admin } = await startTemporary(
    { places, undo, signal },
    program,
    { ...listening, ...settings },
    async () => [],
  );
  const root = `mysql://root:${admin.password}@127.0.0.1:${port}/#${admin.socket}`;
  await mysqlAt(
    root,
    "CREATE USER boss@'%' IDENTIFIED BY 'p@ss'",
    `GRANT SELECT, INSERT, UPDATE, DELETE, CREATE, DROP, REFERENCES, INDEX, ALTER, CREATE TEMPORARY TABLES, LOCK TABLES,
      EXECUTE, CREATE VIEW, SHOW VIEW, CREATE ROUTINE, ALTER ROUTINE, EVENT, TRIGGER, CREATE USER, PROCESS
      ON *.* TO boss@'%' WITH GRANT OPTION`,
  );
  return { places, root, bin: version.bin, url: `mysql://boss:p%40ss@127.0.0.1:${port}` };
}

/** A host of a fleet, and a state that is not prepared yet. */
export function mysqlSite(
  t: Ends,
  { url, places, bin }: Awaited<ReturnType<typeof startMysql>>,
  {
    fleet = 'f',
    stateId = `shop-${randomBytes(4).toString('hex')}`,
    key = { privateKey: generateKeyPairSync('ed25519').privateKey },
  } = {},
) {
  const root = mkdtempSync(join(tmpdir(), 'idunn-state-'));
  const secretStore = { read: async () => ok(Buffer.from(url)), list: async () => [] };
  const secrets = { secretStore, timers: systemTimers };
  const options = { fleet, key, secrets, clock: systemClock() };
  const { lease, mysql: access } = withMysql(createSqliteLease(), options);
  t.after(() => lease.close().then(() => removeTree(root)));
  const mysql = { id: 'db', secret: { name: 'mysql', storedFor: 'shop' }, variables: {} };
  const about = { schema: 'v1', accepts: ['v1'], stores: [], lease: 'file', fence: 'tree-empty' } as const;
  const state: StateContract = { ...about, stateId, root, mysql };
  return { state, lease, access, servers: { mysql: createMysqlStore({ access, lease, places, path: bin }) } };
}
