import { PASSWORD, PORT, SERVER_LOGIN, type ServerProgram } from '../program.ts';
import { PREPARE_MARIADB, PREPARE_MYSQL } from './prepare.ts';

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

export const mysqlProgram: ServerProgram = {
  ...likeMysql('mysqld', 'mysqladmin', '--mysqlx=OFF --secure-file-priv="$PWD/done"', PREPARE_MYSQL),
  create: 'rm -rf done\nmysqld --no-defaults --initialize-insecure --datadir="$PWD/new"',
};

/** Unlike MySQL, MariaDB runs no scheduled events unless it is told to. */
const MARIADB_OPTIONS = '--key-buffer-size=8M --aria-pagecache-buffer-size=16M --event-scheduler=ON';

export const mariadbProgram: ServerProgram = {
  ...likeMysql('mariadbd', 'mariadb-admin', MARIADB_OPTIONS, PREPARE_MARIADB),
  create:
    'rm -rf done\nmariadb-install-db --no-defaults --skip-test-db --skip-name-resolve --datadir=./new > /dev/null',
};
