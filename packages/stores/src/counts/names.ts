// Tells by their names which files and folders hold data.
import type { ServerKind } from '@idunn/kernel/server-kinds';
import { isPassingName } from '@idunn/kernel/text';

/** Folders of installed code, which are large. */
const CODE_FOLDER = /^(?:node_modules|__pycache__|(?:site|dist)-packages|\.cache|\.npm|lost\+found)$/;
const PASSING_FILE = /\.(?:log(?:\.[\w-]+)*|tmp|pid|lock|pyc|bak)$|-(?:wal|shm|journal)$|^\.(?:git)?keep$/;

export const isCodeFolder = (name: string): boolean => CODE_FOLDER.test(name);
export const isPassingFolder = (name: string): boolean => isCodeFolder(name) || isPassingName(name);
export const isPassingFile = (name: string): boolean => PASSING_FILE.test(name);

export type DatabaseEngine = ServerKind | 'mongodb' | 'other';

/** `other` is Redis, LevelDB and its kin, Badger, Elasticsearch, ClickHouse and Prometheus. */
const ENGINE_FILES: ReadonlyMap<string, DatabaseEngine> = new Map([
  ['PG_VERSION', 'postgres'],
  ['ibdata1', 'mysql'],
  ['WiredTiger', 'mongodb'],
  ...['dump.rdb', 'appendonlydir', 'CURRENT', 'KEYREGISTRY', 'node.lock', 'preprocessed_configs', 'queries.active'].map(
    (name) => [name, 'other'] as const,
  ),
]);

/** The database engine that keeps its files in a folder with these names. Their number says nothing about its data. */
export const engineOf = (names: readonly string[]): DatabaseEngine | undefined =>
  names.map((name) => ENGINE_FILES.get(name)).find(Boolean);
