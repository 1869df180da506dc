import { existsSync } from 'node:fs';
import { rm } from 'node:fs/promises';
import { freePort } from '@idunn/router/testing';
import { serverDirectory, startServer, type TestPostgres } from './server.ts';

const PGBOUNCER = '/usr/sbin/pgbouncer';
export const NO_PGBOUNCER: string | false = !existsSync(PGBOUNCER) && 'PgBouncer is not installed';

/** How the pooler knows its users. Only the first is fit for a fence. */
const LOGINS = {
  'auth-query': 'auth_user=postgres',
  'fixed-user': 'user=postgres password=superuser-password',
  'user-list': '',
};

export interface TestPooler extends AsyncDisposable {
  /** `HOST:PORT`. */
  readonly address: string;
}

/** Starts PgBouncer in transaction mode before every database of the server. */
export async function startPgBouncer(
  server: TestPostgres,
  logins: keyof typeof LOGINS = 'auth-query',
): Promise<TestPooler> {
  const port = await freePort();
  const directory = serverDirectory({
    'users.txt': '"postgres" "superuser-password"\n',
    'pgbouncer.ini': `[databases]
* = host=127.0.0.1 port=${server.port} ${LOGINS[logins]}
[pgbouncer]
listen_addr = 127.0.0.1
listen_port = ${port}
unix_socket_dir =
auth_type = ${logins === 'fixed-user' ? 'any' : 'scram-sha-256'}
auth_file = users.txt
pool_mode = transaction
`,
  });
  const end = await startServer([PGBOUNCER, 'pgbouncer.ini'], directory, /process up/);
  return {
    address: `127.0.0.1:${port}`,
    async [Symbol.asyncDispose]() {
      await end();
      await rm(directory, { recursive: true, force: true });
    },
  };
}
