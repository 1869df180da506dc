import { randomBytes } from 'node:crypto';
import { delimiter, dirname, join } from 'node:path';
import { findProgram } from '@idunn/kernel';
import { runProgram } from '@idunn/kernel/postgres';
import { giveTo, letPass } from '@idunn/system';
import { userWords } from '@idunn/system/user/setpriv';
import { keptTemplate, launchServer, type ServerPlaces, serverUser } from '../server/temporary.ts';
import { withSession } from './connection.ts';
import type { MysqlProgram } from './programs.ts';
import type { MysqlAddress } from './url.ts';

/** A server's settings, by their names on the command line. A server ignores those that it does not know. */
export type MysqlSettings = Readonly<Record<string, string>>;

/** The options that keep a temporary server small. Its data need not be durable. */
const COMMON = ['innodb-buffer-pool-size=32M', 'innodb-flush-log-at-trx-commit=0', 'innodb-doublewrite=0'];
const SMALL = {
  MySQL: [...COMMON, 'innodb-redo-log-capacity=16M', 'innodb-flush-method=nosync', 'performance-schema=0'],
  MariaDB: [
    ...COMMON,
    'innodb-log-file-size=16M',
    'debug-no-sync',
    'key-buffer-size=8M',
    'aria-pagecache-buffer-size=8M',
  ],
};
/** The options that isolate a temporary server. No event runs, so that only the programs write. */
const CLOSED = ['skip-networking', 'mysqlx=0', 'event-scheduler=0', 'local-infile=0', 'sync-binlog=0'];

const loose = (options: readonly string[]): string[] => options.map((option) => `--loose-${option}`);

/** The options of every start. The case of names is fixed when the data directory is made. */
const optionsOf = ({ product }: MysqlProgram, settings: MysqlSettings): string[] => [
  ...loose(SMALL[product]),
  `--lower-case-table-names=${settings['lower_case_table_names'] ?? 0}`,
  ...(product === 'MySQL' ? ['--secure-file-priv=NULL', '--skip-log-bin'] : []),
];

function templateOf(program: MysqlProgram, settings: MysqlSettings, root: string): Promise<string> {
  const { file, product, major, minor } = program;
  const name = `${product}${major}.${minor}.${settings['lower_case_table_names'] ?? 0}`;
  return keptTemplate(root, name, file, async (draft, data) => {
    const user = serverUser();
    const top = dirname(dirname(file));
    if (user !== null) await giveTo(draft, user);
    const script = findProgram('mariadb-install-db', ['bin', 'scripts'].map((one) => join(top, one)).join(delimiter));
    const ofMariadb = [`--basedir=${top}`, '--auth-root-authentication-method=normal', '--skip-test-db', '--force'];
    const [creator, ...how] =
      product === 'MySQL' ? [file, '--initialize-insecure'] : [script ?? 'mariadb-install-db', ...ofMariadb];
    const [first = '', ...argv] = [...userWords(user), creator, '--no-defaults', ...how];
    await runProgram(first, [...argv, `--datadir=${data}`, `--tmpdir=${draft}`, ...optionsOf(program, settings)]);
  });
}

/** Starts a server that listens only on a socket, and that `undo` stops and deletes. Throws if it does not start. */
export async function startTemporary(
  { places, undo, signal }: Readonly<{ places: ServerPlaces; undo: AsyncDisposableStack; signal: AbortSignal }>,
  program: MysqlProgram,
  settings: MysqlSettings,
  sandboxOf: (directories: readonly [string, string]) => Promise<readonly string[]>,
) {
  const { data, scratch, sockets } = await places.place(undo, (root) => templateOf(program, settings, root));
  const socket = join(sockets, 'mysql');
  const { log_bin: logs, ...others } = settings;
  const argv = [
    program.file,
    '--no-defaults',
    `--datadir=${data}`,
    `--tmpdir=${data}`,
    `--socket=${socket}`,
    ...optionsOf(program, settings),
    ...loose([...CLOSED, ...Object.entries(others).map(([name, value]) => `${name}=${value}`)]),
    ...(logs === undefined ? [] : ['--log-bin=log', '--server-id=1']),
  ];
  const sandbox = await sandboxOf([data, sockets]);
  await undo.use(launchServer(argv, { readyAt: 'ready for connections', endedBy: 'KILL', sandbox }, signal)).ready;
  const root = { host: '127.0.0.1', port: 3_306, user: 'root', password: '', socket };
  const admin = { ...root, password: randomBytes(24).toString('hex') } satisfies MysqlAddress;
  await withSession(root, (session) => session.query('ALTER USER root@localhost IDENTIFIED BY ?', [admin.password]));
  // Only now may another user reach the socket.
  await letPass(sockets);
  return { admin, scratch };
}
