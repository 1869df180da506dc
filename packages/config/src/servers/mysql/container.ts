import { APP, CLIENT_PRELUDE, type ImageSettings } from '../container.ts';

const likeMysql = (admin: string, password: string, more: ImageSettings['environment']): ImageSettings => ({
  check: `${admin} ping -h 127.0.0.1`,
  environment: {
    MYSQL_DATABASE: APP,
    MYSQL_USER: APP,
    MYSQL_PASSWORD: password,
    MYSQL_ROOT_PASSWORD: password,
    ...more,
  },
});

export const mysqlContainer = (password: string): ImageSettings => likeMysql('mysqladmin', password, {});
export const mariadbContainer = (password: string): ImageSettings =>
  likeMysql('mariadb-admin', password, { MARIADB_AUTO_UPGRADE: '1' });

/**
 * The script that runs the client or the dump program in the server's container. A dump leaves out MySQL's GTIDs: the
 * same server would refuse to load them, and only root may read them. MariaDB's program rejects that option.
 */
export const MYSQL_CLIENT = `${CLIENT_PRELUDE}
database=$(setting MARIADB_DATABASE MYSQL_DATABASE)
user=root
password=$(setting MARIADB_ROOT_PASSWORD MYSQL_ROOT_PASSWORD)
if [ -z "$password" ] || [ -n "$MARIADB_RANDOM_ROOT_PASSWORD$MYSQL_RANDOM_ROOT_PASSWORD" ]; then
  user=$(setting MARIADB_USER MYSQL_USER)
  password=$(setting MARIADB_PASSWORD MYSQL_PASSWORD)
fi
export MYSQL_PWD="$password"
set -- --host=localhost --default-character-set=utf8mb4 --user="\${user:-root}" "$@"
if [ "$mode" = dump ]; then
  [ -z "$database" ] || echo "This dump holds only the database $database." >&2
  program=$(command -v mariadb-dump || echo mysqldump)
  case $("$program" --help) in *--set-gtid-purged*) set -- --set-gtid-purged=OFF "$@" ;; esac
  exec "$program" --single-transaction --routines --events --no-tablespaces "\${database:---all-databases}" "$@"
fi
if [ "$mode" = read ]; then set -- --init-command='SET SESSION TRANSACTION READ ONLY' "$@"; fi
exec "$(command -v mariadb || echo mysql)" \${database:+"--database=$database"} "$@"`;
