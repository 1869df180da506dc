import { clientCommand } from '@idunn/config';
import { COUNTING, FIRST_ROWS_MS, FULL_COUNT_MS, firstRowsOf, SAMPLING } from '@idunn/stores/counts';
import type { RunInContainer } from '../../postgres/containers.ts';
import { END, linesOf, numberIn, type ServerCounter, tablesIn } from '../client-output.ts';

const DATABASE_LIMIT = 12;
const POSTGRES_DATABASES = `SELECT datname FROM pg_catalog.pg_database
  WHERE datallowconn AND NOT datistemplate AND has_database_privilege(oid, 'CONNECT') LIMIT ${DATABASE_LIMIT + 1}`;
const POSTGRES_PLACE = `current_database() || CASE place WHEN 'public' THEN '' ELSE '.' || place END`;
const POSTGRES_COUNTS = `${COUNTING.postgres.limits(FIRST_ROWS_MS).join(';\n')};
SELECT json_build_array(${POSTGRES_PLACE}, name, NULL, estimate, current_database(), quoted)
  FROM (${COUNTING.postgres.tables}) tables;
\\set ON_ERROR_STOP off
SELECT format('SELECT json_build_array(%L::text, %L::text, count(*), %s, %L::text, %L::text) FROM ${firstRowsOf('%s')}',
  ${POSTGRES_PLACE}, name, estimate, current_database(), quoted, quoted)
  FROM (${COUNTING.postgres.tables}) tables \\gexec
`;
/** Runs the client in each database. The one that `POSTGRES_DB` names may not exist, and `postgres` may be closed. */
const EACH_DATABASE = `names=$(POSTGRES_DB=postgres "$@" -c "$IDUNN_LIST" || "$@" -c "$IDUNN_LIST")
[ "$(printf '%s\\n' "$names" | wc -l)" -le ${DATABASE_LIMIT} ]
printf '%s\\n' "$names" | while IFS= read -r name; do printf %s "$IDUNN_COUNTS" | POSTGRES_DB=$name "$@"; done
echo ${END}`;

const CLIENT = clientCommand('postgres', 'read', ['--no-psqlrc', '--quiet', '--no-align', '--tuples-only']);

export const postgresCounter: ServerCounter = {
  async list(run) {
    const variables = { IDUNN_LIST: POSTGRES_DATABASES, IDUNN_COUNTS: POSTGRES_COUNTS };
    return tablesIn(await linesOf(run, ['sh', '-ec', EACH_DATABASE, 'sh', ...CLIENT], { variables }));
  },
  countAll: async (run, [database = '', quoted]) =>
    numberIn(await query(run, database, `SELECT count(*) FROM ${quoted}`)),
  estimate: async (run, { address: [database = '', quoted = ''] }) =>
    SAMPLING.estimateOf((await query(run, database, SAMPLING.statement(quoted))).at(-1)),
};

function query(run: RunInContainer, database: string, statement: string): Promise<readonly string[]> {
  const statements = [...COUNTING.postgres.limits(FULL_COUNT_MS), statement, `SELECT '${END}'`];
  const argv = [...CLIENT, ...statements.flatMap((one) => ['-c', one])];
  return linesOf(run, argv, { variables: { POSTGRES_DB: database } });
}
