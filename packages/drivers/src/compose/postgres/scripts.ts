// The fixed texts that an upgrade runs in its containers. They need only a POSIX shell and PostgreSQL's programs.

/** Every container can write here, even with a read-only root. */
const SCRATCH = '/dev/shm';

export const PRINT_LOGIN = `if [ -n "$POSTGRES_USER_FILE" ]; then cat "$POSTGRES_USER_FILE"
else printf %s "\${POSTGRES_USER:-postgres}"; fi`;

/** Prints the C library's name and version, and the server's libraries. musl's ldd prints its name as an error. */
export const PRINT_LIBRARIES = 'ldd --version 2>&1; ldd "$(command -v postgres)" || true';

/**
 * Gives the files to the server's user, as the official entry point does. The user postgres is 70 on Alpine, and 999 on
 * Debian.
 */
export const OWN_FILES = 'find "$PGDATA" ! -user postgres -exec chown -h postgres:postgres {} +';

/**
 * Starts the server, with its options as arguments. It needs no password, because only the upgrade can reach this
 * loopback. Background workers such as pg_cron's must not run: they would write, and keep a database from being
 * replaced.
 */
export const START_SERVER = `rm -f "$PGDATA/postmaster.pid"
chmod 700 "$PGDATA"
echo 'host all all 127.0.0.1/32 trust' > ${SCRATCH}/hba
postgres "$@" -c hba_file=${SCRATCH}/hba -c listen_addresses=127.0.0.1 -c port=5432 -c unix_socket_directories= \\
  -c ssl=off -c fsync=off -c full_page_writes=off -c autovacuum=off -c synchronous_standby_names= \\
  -c max_worker_processes=0 -c logging_collector=off -c log_destination=stderr > ${SCRATCH}/log 2>&1 &
until pg_isready --quiet; do
  kill -0 $! 2> /dev/null || { cat ${SCRATCH}/log >&2; exit 1; }
  sleep 0.1
done`;

/** Creates the new cluster, with initdb's options as arguments. It keeps the old settings files in the directory. */
export const CREATE_CLUSTER = `if ! id -un > /dev/null 2>&1; then
  # initdb needs a name for its user.
  export NSS_WRAPPER_PASSWD=${SCRATCH}/passwd NSS_WRAPPER_GROUP=/etc/group LD_PRELOAD=libnss_wrapper.so
  echo "postgres:x:$(id -u):$(id -g)::$PGDATA:/bin/false" > "$NSS_WRAPPER_PASSWD"
fi
fresh="$PGDATA/.idunn-new"
initdb --pgdata="$fresh" --no-sync --auth=reject "$@" > /dev/null
for path in "$fresh"/*; do [ -e "$PGDATA/\${path##*/}" ] || mv "$path" "$PGDATA"; done
rm -r "$fresh"`;

/**
 * Queries the settings that initdb needs, and the things that a dump would silently lose. It returns the whole row of
 * pg_database, because the columns differ by version.
 */
export const CLUSTER_FACTS = `SELECT json_build_object(
  'superuser', (SELECT rolname FROM pg_roles WHERE oid = 10),
  'hasChecksums', current_setting('data_checksums') = 'on',
  'encoding', pg_encoding_to_char(encoding),
  'template', to_json(template),
  'obstacles', ARRAY(
    SELECT 'the tablespace ' || spcname FROM pg_tablespace WHERE spcname NOT IN ('pg_default', 'pg_global')
    UNION ALL SELECT 'the replication slot ' || slot_name FROM pg_replication_slots
    UNION ALL SELECT 'the subscription ' || subname FROM pg_subscription
    UNION ALL SELECT 'the prepared transaction ' || gid FROM pg_prepared_xacts
    UNION ALL SELECT 'the closed database ' || datname FROM pg_database
      WHERE NOT datallowconn AND datname <> 'template0'
    UNION ALL SELECT 'the state of a standby' WHERE pg_is_in_recovery()
    UNION ALL SELECT 'the extension ' || name FROM unnest(ARRAY['timescaledb', 'citus']) name
      WHERE current_setting('shared_preload_libraries') ~ name
  )
) FROM pg_database template WHERE datname = 'template0'`;

/** Queries the names of the databases that can be entered, as a JSON list. */
export const OPEN_DATABASES = 'SELECT json_agg(datname) FROM pg_database WHERE datallowconn';

/**
 * Rebuilds one database's indexes that depend on a changed library. psql's variable `providers` has `c` for the C
 * library, and `i` for ICU. An expression or a condition may use either, as `lower` does.
 *
 * It then records the libraries' versions, or the server would warn at each connection and refuse CREATE DATABASE.
 * REFRESH VERSION cannot do that, because it rejects a change to or from musl, which has no version.
 */
export const REINDEX = String.raw`SET search_path = pg_catalog;
SELECT coalesce(to_jsonb(own) ->> 'datlocprovider', 'c') AS own_provider,
    to_jsonb(own) ? 'datcollversion' AS has_version
  FROM pg_database own WHERE datname = current_database() \gset
SELECT format('REINDEX INDEX %s', indexrelid::regclass) FROM pg_index JOIN pg_class ON pg_class.oid = indexrelid
  WHERE relkind = 'i' AND relpersistence <> 't' AND indisvalid AND (
    indexprs IS NOT NULL OR indpred IS NOT NULL OR EXISTS (
      SELECT FROM pg_collation WHERE oid = ANY (indcollation) AND collname NOT IN ('C', 'POSIX')
        AND strpos(:'providers', replace(collprovider::text, 'd', :'own_provider')) > 0
    )
  ) \gexec
UPDATE pg_collation SET collversion = pg_collation_actual_version(oid)
  WHERE collprovider <> 'd' AND strpos(:'providers', collprovider::text) > 0 AND collversion IS NOT NULL;
\if :has_version
UPDATE pg_database SET datcollversion = pg_database_collation_actual_version(oid) WHERE datname = current_database();
\endif
`;
