import { ROW_LIMIT, type ServerTable, TABLE_LIMIT } from '@idunn/stores/counts';
import type { RunInContainer } from '../../postgres/containers.ts';
import { END, linesOf, tablesIn } from '../client-output.ts';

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

export const countMongo = async (run: RunInContainer): Promise<readonly ServerTable[]> =>
  tablesIn(await linesOf(run, ['sh', '-ec', MONGO_CLIENT, 'sh', MONGO_COUNTS], {}));
