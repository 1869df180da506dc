// Counts a server's rows with the client program and the login of its own container. No statement writes.
import type { Readable } from 'node:stream';
import { clientCommand } from '@idunn/config';
import { COUNTING, firstRowsOf, ROW_LIMIT, type ServerTable, TABLE_LIMIT } from '@idunn/stores/counts';
import { z } from 'zod';
import type { RunInContainer } from '../postgres/containers.ts';
import type { ServerEngine } from './containers.ts';

const DATABASE_LIMIT = 12;
const OUTPUT_LIMIT_BYTES = 4 * 1_024 ** 2;
/** The last line of a client that has come to its end. */
const END = 'idunn-counted';

/** Each line gives a table. One without a count is followed by one with it, unless the table cannot be read. */
const tableLine = z.tuple([z.string(), z.string(), z.number().nullable(), z.number()]);

const POSTGRES_DATABASES = `SELECT datname FROM pg_catalog.pg_database
  WHERE datallowconn AND NOT datistemplate AND has_database_privilege(oid, 'CONNECT') LIMIT ${DATABASE_LIMIT + 1}`;
const POSTGRES_PLACE = `current_database() || CASE place WHEN 'public' THEN '' ELSE '.' || place END`;
const POSTGRES_COUNTS = `${COUNTING.postgres.limits.join(';\n')};
SELECT json_build_array(${POSTGRES_PLACE}, name, NULL, 0) FROM (${COUNTING.postgres.tables}) tables;
\\set ON_ERROR_STOP off
SELECT format('SELECT json_build_array(%L::text, %L::text, count(*), %s) FROM ${firstRowsOf('%s')}',
  ${POSTGRES_PLACE}, name, estimate, quoted) FROM (${COUNTING.postgres.tables}) tables \\gexec
`;
/** Runs the client in each database. The one that `POSTGRES_DB` names may not exist, and `postgres` may be closed. */
const EACH_DATABASE = `names=$(POSTGRES_DB=postgres "$@" -c "$IDUNN_LIST" || "$@" -c "$IDUNN_LIST")
[ "$(printf '%s\\n' "$names" | wc -l)" -le ${DATABASE_LIMIT} ]
printf '%s\\n' "$names" | while IFS= read -r name; do printf %s "$IDUNN_COUNTS" | POSTGRES_DB=$name "$@"; done
echo ${END}`;

async function countPostgres(run: RunInContainer): Promise<readonly ServerTable[]> {
  const client = clientCommand('postgres', 'read', ['--no-psqlrc', '--quiet', '--no-align', '--tuples-only']);
  const variables = { IDUNN_LIST: POSTGRES_DATABASES, IDUNN_COUNTS: POSTGRES_COUNTS };
  return tablesIn(await linesOf(run, ['sh', '-ec', EACH_DATABASE, 'sh', ...client], { variables }));
}

/** The client cannot build statements, so it runs twice. Names travel in hexadecimal, since they may hold any sign. */
async function countMysql(run: RunInContainer): Promise<readonly ServerTable[]> {
  const ask = async (statements: readonly string[], options: readonly string[]): Promise<readonly string[][]> => {
    const client = clientCommand('mysql', 'read', ['--batch', '--skip-column-names', '--binary-mode', ...options]);
    const script = [...statements, `SELECT '${END}'`].map((statement) => `${statement};\n`).join('');
    const lines = await linesOf(run, client, { input: bytesOf(script) });
    return lines.map((line) => line.split('\t'));
  };
  const list = `SELECT hex(place), hex(name), hex(quoted), estimate FROM (${COUNTING.mysql.tables}) listed`;
  const listed = (await ask([COUNTING.mysql.limits[0], list], [])).map(([place, name, quoted, estimate]) => ({
    place: fromHex(place),
    name: fromHex(name),
    quoted: fromHex(quoted),
    estimate: Number(estimate),
  }));
  const queries = listed.map(({ quoted }, at) => `SELECT ${at}, count(*) FROM ${firstRowsOf(quoted)}`);
  const rows = await ask([...COUNTING.mysql.limits, ...queries], ['--force']);
  const counts = new Map(rows.map(([at, count]) => [Number(at), Number(count)]));
  return listed.map(({ place, name, estimate }, at) => ({ place, name, estimate, count: counts.get(at) ?? null }));
}

const fromHex = (hex = ''): string => Buffer.from(hex, 'hex').toString();

async function* bytesOf(text: string): AsyncGenerator<Uint8Array> {
  yield Buffer.from(text);
}

/**
 * For `mongosh` and for the older `mongo`. A collection's own count is wrong after a start on a copy, so it serves only
 * as the estimate.
 */
const MONGO_COUNTS = `var setting = function (name) {
  return typeof process === 'object' ? process.env[name] : _getEnv(name);
};
try { if (setting('IDUNN_USER')) db.getSiblingDB('admin').auth(setting('IDUNN_USER'), setting('IDUNN_PASSWORD')); }
catch (error) {}
var listed = db.adminCommand({ listDatabases: 1, nameOnly: true }).databases, left = ${TABLE_LIMIT + 1};
for (var database of listed) {
  if (['admin', 'config', 'local'].indexOf(database.name) >= 0) continue;
  var one = db.getSiblingDB(database.name);
  for (var info of one.getCollectionInfos({ type: 'collection' }, true)) {
    if (info.name.indexOf('system.') === 0 || left-- <= 0) continue;
    var count = null, estimate = 0;
    try {
      var all = { _id: { $exists: true } };
      var counted = one.runCommand({ count: info.name, query: all, limit: ${ROW_LIMIT}, maxTimeMS: 1000 });
      if (counted.ok) count = Number(counted.n);
      if (count === ${ROW_LIMIT}) estimate = Number(one.runCommand({ count: info.name }).n);
    } catch (error) {}
    print(JSON.stringify([database.name, info.name, count, estimate]));
  }
}
print('${END}');`;
/** The shell writes its log below `HOME`, which is the data directory in the official image. */
const MONGO_CLIENT = `
export IDUNN_USER="\${MONGO_INITDB_ROOT_USERNAME:-$(cat "\${MONGO_INITDB_ROOT_USERNAME_FILE:-/dev/null}")}"
export IDUNN_PASSWORD="\${MONGO_INITDB_ROOT_PASSWORD:-$(cat "\${MONGO_INITDB_ROOT_PASSWORD_FILE:-/dev/null}")}"
HOME=$(mktemp -d); export HOME; trap 'rm -rf "$HOME"' EXIT
"$(command -v mongosh || echo mongo)" --quiet --norc --eval "$1"`;

const countMongo = async (run: RunInContainer): Promise<readonly ServerTable[]> =>
  tablesIn(await linesOf(run, ['sh', '-ec', MONGO_CLIENT, 'sh', MONGO_COUNTS], {}));

/** Each throws unless it has listed every table. */
export const COUNTERS: Readonly<Record<ServerEngine, (run: RunInContainer) => Promise<readonly ServerTable[]>>> = {
  postgres: countPostgres,
  mysql: countMysql,
  mongodb: countMongo,
};

/** The lines before the end mark. That mark decides, because a client's exit code also reports one unreadable table. */
async function linesOf(run: RunInContainer, ...[argv, options]: Parameters<RunInContainer>): Promise<string[]> {
  let output = '';
  async function read(stream: Readable): Promise<void> {
    for await (const text of stream.setEncoding('utf8')) {
      output += String(text);
      if (output.length > OUTPUT_LIMIT_BYTES) throw new RangeError('its answer is too long');
    }
  }
  const failure = await run(argv, { ...options, read }).catch((error: unknown) => error);
  const lines = output.trimEnd().split('\n');
  if (lines.pop() !== END) throw new Error('its client did not come to the end', { cause: failure });
  return lines;
}

function tablesIn(lines: readonly string[]): readonly ServerTable[] {
  const tables = new Map<string, ServerTable>();
  for (const line of lines.filter((one) => one.startsWith('["'))) {
    const [place, name, count, estimate] = tableLine.parse(JSON.parse(line));
    tables.set(JSON.stringify([place, name]), { place, name, count, estimate });
  }
  return [...tables.values()];
}
