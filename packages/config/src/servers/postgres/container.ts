import { APP, CLIENT_PRELUDE, type ImageSettings } from '../container.ts';

export const postgresContainer = (password: string, version: string): ImageSettings => ({
  dataFolder: Number.parseInt(version, 10) < 18 ? '/data' : '',
  check: `pg_isready -h 127.0.0.1 -U ${APP}`,
  environment: { POSTGRES_USER: APP, POSTGRES_PASSWORD: password },
});

/** The script that runs the client or the dump program in the server's container. */
export const POSTGRES_CLIENT = `${CLIENT_PRELUDE}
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
