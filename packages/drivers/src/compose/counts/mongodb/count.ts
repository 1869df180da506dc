import { FIRST_ROWS_MS, FULL_COUNT_MS, fromStatistics, ROW_LIMIT, TABLE_LIMIT } from '@idunn/stores/counts';
import type { RunInContainer } from '../../postgres/containers.ts';
import { END, linesOf, numberIn, type ServerCounter, tablesIn } from '../client-output.ts';

/**
 * For `mongosh` and for the older `mongo`. A collection's own count is wrong after a start on a copy, so it serves only
 * as the estimate. The query `all` makes the server count.
 */
const MONGO_LOGIN = `var setting = function (name) {
  return typeof process === 'object' ? process.env[name] : _getEnv(name);
};
try { if (setting('IDUNN_USER')) db.getSiblingDB('admin').auth(setting('IDUNN_USER'), setting('IDUNN_PASSWORD')); }
catch (error) {}
var all = { _id: { $exists: true } };`;
const MONGO_COUNTS = `var listed = db.adminCommand({ listDatabases: 1, nameOnly: true }).databases;
var left = ${TABLE_LIMIT + 1};
for (var database of listed) {
  if (['admin', 'config', 'local'].indexOf(database.name) >= 0) continue;
  var one = db.getSiblingDB(database.name);
  for (var info of one.getCollectionInfos({ type: 'collection' }, true)) {
    if (info.name.indexOf('system.') === 0 || left-- <= 0) continue;
    var count = null, estimate = 0;
    try {
      var counted = one.runCommand({ count: info.name, query: all, limit: ${ROW_LIMIT}, maxTimeMS: ${FIRST_ROWS_MS} });
      if (counted.ok) count = Number(counted.n);
      if (count === ${ROW_LIMIT}) estimate = Number(one.runCommand({ count: info.name }).n);
    } catch (error) {}
    print(JSON.stringify([database.name, info.name, count, estimate, database.name, info.name]));
  }
}`;
/** The shell writes its log below `HOME`, which is the data directory in the official image. */
const MONGO_CLIENT = `
export IDUNN_USER="\${MONGO_INITDB_ROOT_USERNAME:-$(cat "\${MONGO_INITDB_ROOT_USERNAME_FILE:-/dev/null}")}"
export IDUNN_PASSWORD="\${MONGO_INITDB_ROOT_PASSWORD:-$(cat "\${MONGO_INITDB_ROOT_PASSWORD_FILE:-/dev/null}")}"
HOME=$(mktemp -d); export HOME; trap 'rm -rf "$HOME"' EXIT
"$(command -v mongosh || echo mongo)" --quiet --norc --eval "$1"`;

const evaluate = (run: RunInContainer, script: string): Promise<readonly string[]> =>
  linesOf(run, ['sh', '-ec', MONGO_CLIENT, 'sh', [MONGO_LOGIN, script, `print('${END}');`].join('\n')], {});

export const mongoCounter: ServerCounter = {
  list: async (run) => tablesIn(await evaluate(run, MONGO_COUNTS)),
  async countAll(run, address) {
    const [database, collection] = address.map((name) => JSON.stringify(name));
    const command = `{ count: ${collection}, query: all, maxTimeMS: ${FULL_COUNT_MS} }`;
    const script = `var counted = db.getSiblingDB(${database}).runCommand(${command});
      print(String(Number(counted.n)));`;
    return numberIn(await evaluate(run, script));
  },
  async estimate(_, { count, estimate }) {
    if (count === null || !Number.isFinite(estimate) || estimate < count) throw new Error('it has no statistics');
    return fromStatistics(estimate);
  },
};
