// How each server is created, started and probed. The texts are parts of the start script in `source.ts`.

import { SERVER_MEMORY_LIMIT, SERVER_PASSWORD, SERVER_SNAPSHOT, type ServerProduct } from '@idunn/kernel';
import { PREPARE_MARIADB, PREPARE_MYSQL } from './prepare.ts';

/** Idunn's own login in a database server, and the database that it owns. */
export const SERVER_LOGIN = 'idunn';

export interface ServerProgram {
  readonly program: string;
  /** The commands that create the server's first files in the directory `new`. */
  readonly create: string;
  /**
   * The commands that start the server on the files in `data`, ending in `serve`. They set the password each time, so a
   * new one needs only a restart.
   */
  readonly start: string;
  /** The signal on which the server closes its connections and its files. */
  readonly stop: 'TERM' | 'INT';
  /** A command that succeeds once the server accepts clients. An open port does not show that during recovery. */
  readonly ready: string;
  /** The variables that connect the server's own client to it, for the probe and for `idunn exec`. */
  readonly variables: Readonly<Record<string, string | { readonly secret: string }>>;
}

const [PORT, PASSWORD] = ['{endpoint-port}', { secret: SERVER_PASSWORD }];

const postgres: ServerProgram = {
  program: 'postgres',
  // C.UTF-8 sorts alike after every update of a library, so no index goes stale.
  create: `initdb -D new -U postgres -A scram-sha-256 -E UTF8 --locale=C.UTF-8 --data-checksums --no-sync \\
  --pwfile=/dev/stdin > /dev/null << END
$PASSWORD
END
postgres --single -D new -c exit_on_error=on postgres > /dev/null << END
CREATE ROLE ${SERVER_LOGIN} LOGIN CREATEROLE CREATEDB IN ROLE pg_signal_backend
CREATE DATABASE ${SERVER_LOGIN} OWNER ${SERVER_LOGIN} TEMPLATE template0
REVOKE ALL ON DATABASE ${SERVER_LOGIN} FROM PUBLIC
END`,
  start: `# After a reboot, another process may have the id in the lock file.
[ ! -e data/postmaster.pid ] || [ "/proc/$(head -n 1 data/postmaster.pid)/cwd" -ef data ] || rm data/postmaster.pid
postgres --single -D data -c exit_on_error=on -c log_min_error_statement=panic postgres > /dev/null << END
ALTER ROLE postgres PASSWORD '$PASSWORD'; ALTER ROLE ${SERVER_LOGIN} PASSWORD '$PASSWORD'
END
serve postgres -D data -h 127.0.0.1 -p "$PORT" -c unix_socket_directories= -c log_checkpoints=off`,
  // On SIGTERM PostgreSQL would wait for its clients.
  stop: 'INT',
  ready: 'pg_isready',
  variables: { PGHOST: '127.0.0.1', PGPORT: PORT, PGUSER: 'postgres', PGPASSWORD: PASSWORD },
};

/** `prepare` may add statements to `more.sql`. The server runs them before it accepts clients. */
const likeMysql = (
  program: string,
  admin: string,
  options: string,
  prepare: string,
): Omit<ServerProgram, 'create'> => ({
  program,
  start: `: > more.sql
${prepare}
cat - more.sql > logins.sql << END
CREATE USER IF NOT EXISTS ${SERVER_LOGIN};
ALTER USER ${SERVER_LOGIN} IDENTIFIED BY '$PASSWORD';
GRANT ALL ON *.* TO ${SERVER_LOGIN} WITH GRANT OPTION;
CREATE DATABASE IF NOT EXISTS ${SERVER_LOGIN};
ALTER USER root@localhost ACCOUNT LOCK;
END
exec 4< logins.sql
rm logins.sql more.sql
serve ${program} --no-defaults --datadir="$PWD/data" --init-file=/dev/fd/4 --bind-address=127.0.0.1 --port="$PORT" \\
  --socket=socket --pid-file=pid --skip-name-resolve --skip-log-bin --character-set-server=utf8mb4 \\
  --performance-schema=OFF --innodb-buffer-pool-size=128M ${options}`,
  stop: 'TERM',
  ready: `${admin} --no-defaults --host=127.0.0.1 --user=${SERVER_LOGIN} ping`,
  variables: { MYSQL_HOST: '127.0.0.1', MYSQL_TCP_PORT: PORT, MYSQL_PWD: PASSWORD },
});

const likeRedis = (name: string): ServerProgram => ({
  program: `${name}-server`,
  // With `appendonly`, Redis ignores `dump.rdb`. But it loads a snapshot that is named like its log, and appends to it.
  create: `mkdir new\n[ ! -e ${SERVER_SNAPSHOT} ] || ln ${SERVER_SNAPSHOT} new/appendonly.aof`,
  // A queue must lose no job: each write is on the disk before its answer, and a full server refuses writes.
  start: `rm -f ${SERVER_SNAPSHOT}
serve ${name}-server - --bind 127.0.0.1 --port "$PORT" --dir data --appendonly yes --appendfsync always \\
  --save '' --maxmemory ${SERVER_MEMORY_LIMIT} --maxmemory-policy noeviction << END
requirepass $PASSWORD
END`,
  stop: 'TERM',
  ready: `${name}-cli -e -p "$PORT" ping`,
  variables: { REDISCLI_AUTH: PASSWORD },
});

const mysql: ServerProgram = {
  ...likeMysql('mysqld', 'mysqladmin', '--mysqlx=OFF --secure-file-priv="$PWD/done"', PREPARE_MYSQL),
  create: 'rm -rf done\nmysqld --no-defaults --initialize-insecure --datadir="$PWD/new"',
};

/** Unlike MySQL, MariaDB runs no scheduled events unless it is told to. */
const MARIADB_OPTIONS = '--key-buffer-size=8M --aria-pagecache-buffer-size=16M --event-scheduler=ON';

const mariadb: ServerProgram = {
  ...likeMysql('mariadbd', 'mariadb-admin', MARIADB_OPTIONS, PREPARE_MARIADB),
  create:
    'rm -rf done\nmariadb-install-db --no-defaults --skip-test-db --skip-name-resolve --datadir=./new > /dev/null',
};

export const SERVER_PROGRAMS: Readonly<Record<ServerProduct, ServerProgram>> = {
  postgres,
  mysql,
  mariadb,
  redis: likeRedis('redis'),
  valkey: likeRedis('valkey'),
};
