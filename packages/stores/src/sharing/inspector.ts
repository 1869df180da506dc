import { lstatSync } from 'node:fs';
import { basename, dirname, join } from 'node:path';
import { text } from 'node:stream/consumers';
import { messageOf } from '@idunn/kernel';
import { isEncrypted, isLogged, pinDirectory } from '@idunn/kernel/state-files';
import { openAnySchema } from '../copy/copy-database.ts';
import { sourceAt } from '../copy/copy-orders.ts';
import { survey } from '../copy/trial/survey.ts';
import type { InspectedDatabase, InspectorAnswer, InspectorOrders } from './findings.ts';
import { readSqliteCatalog } from './sqlite-catalog.ts';

/** Lists the SQLite databases of a state in a separate process, for the same reason as the copier. */
const orders = JSON.parse(await text(process.stdin)) as InspectorOrders;
const { root, stores, as } = orders;
if (as !== undefined) {
  process.setgroups?.(as.stateGid === null ? [] : [as.stateGid]);
  process.setgid?.(as.gid);
  process.setuid?.(as.uid);
}

function databasesIn({ kind, path }: InspectorOrders['stores'][number]): readonly string[] {
  if (kind === 'sqlite') return [path];
  using top = pinDirectory(root, path);
  return top === null ? [] : survey(top, {}).databases.map((name) => join(path, name));
}

function inspect(path: string): readonly InspectedDatabase[] {
  using directory = pinDirectory(root, dirname(path));
  const file = sourceAt(`${directory?.path}/${basename(path)}`, {});
  if (directory === null || !lstatSync(file.name, { throwIfNoEntry: false })?.size) return [];
  if (isEncrypted(file)) return [{ path, mode: 'encrypted' }];
  const mode = isLogged(file) ? 'wal' : 'journal';
  if (orders.readsSchemas !== true) return [{ path, mode }];
  // The connection stays open: closing it would write the log into the database, which looks like a migration.
  const database = openAnySchema(file.name, 0);
  openConnections.push(database);
  return [{ path, mode, catalog: readSqliteCatalog(database) }];
}

function answer(): InspectorAnswer {
  try {
    const paths = new Set([...stores.flatMap(databasesIn), ...(orders.known ?? [])]);
    return { kind: 'inspected', databases: [...paths].flatMap(inspect) };
  } catch (error) {
    return { kind: 'failed', because: messageOf(error) };
  }
}

const openConnections: unknown[] = [];
// The process kills itself, so that no connection is closed on the way out.
process.stdout.write(`${JSON.stringify(answer())}\n`, () => process.kill(process.pid, 'SIGKILL'));
