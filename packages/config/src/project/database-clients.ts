// Runs a database's client or dump program in its own container, with the login of the container's variables.

/** Prints the first of these variables that is set, directly or by its `_FILE`. So no login leaves the container. */
const PRELUDE = `setting() {
  for name; do
    eval "value=\\$$name file=\\$\${name}_FILE"
    if [ -n "$value" ]; then printf %s "$value"; return; fi
    if [ -n "$file" ]; then cat "$file"; return; fi
  done
}
mode=$1
shift`;

const POSTGRES = `${PRELUDE}
user=$(setting POSTGRES_USER POSTGRESQL_USERNAME PGUSER)
database=$(setting POSTGRES_DB POSTGRESQL_DATABASE PGDATABASE)
password=$(setting POSTGRES_PASSWORD POSTGRESQL_PASSWORD PGPASSWORD)
export PGUSER="\${user:-postgres}" PGDATABASE="\${database:-\${user:-postgres}}" PGPASSWORD="$password"
if [ "$mode" = dump ]; then
  case " $*" in *' -d'* | *' --dbname'*) exec pg_dump --no-password "$@" ;; esac
  others=$(psql --no-password -XAtc "SELECT string_agg(datname, ', ') FROM pg_database
    WHERE NOT datistemplate AND datname NOT IN ('postgres', current_database())")
  if [ -n "$others" ]; then
    echo "Beside $PGDATABASE, the server has $others. To choose one, add: -- --dbname=NAME" >&2
    [ -n "$database" ] || exit 2
  fi
  exec pg_dump --no-password "$@"
fi
if [ "$mode" = read ]; then export PGOPTIONS="$PGOPTIONS -c default_transaction_read_only=on"; fi
exec psql --no-password --set=ON_ERROR_STOP=1 "$@"`;

const MYSQL = `${PRELUDE}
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
  exec "$(command -v mariadb-dump || echo mysqldump)" --single-transaction --routines --events --no-tablespaces \\
    "\${database:---all-databases}" "$@"
fi
if [ "$mode" = read ]; then set -- --init-command='SET SESSION TRANSACTION READ ONLY' "$@"; fi
exec "$(command -v mariadb || echo mysql)" \${database:+"--database=$database"} "$@"`;

const SCRIPTS = { postgres: POSTGRES, mysql: MYSQL };

export const clientCommand = (
  kind: keyof typeof SCRIPTS,
  mode: 'read' | 'write' | 'dump',
  args: readonly string[],
): readonly string[] => ['sh', '-ec', SCRIPTS[kind], 'sh', mode, ...args];
