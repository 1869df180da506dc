import { PASSWORD, PORT, SERVER_LOGIN, type ServerProgram } from '../program.ts';

export const postgresProgram: ServerProgram = {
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
