// Tells by their names which files and folders hold data.
import type { ServerKind } from '@idunn/kernel/server-kinds';
import { isPassingName, mixedFolderOn } from '@idunn/kernel/text';

/** Folders of installed code, which are large. */
const CODE_FOLDER = /^(?:node_modules|__pycache__|(?:site|dist)-packages|\.cache|\.npm|lost\+found)$/;
const PASSING_FILE = /\.(?:log(?:\.[\w-]+)*|tmp|pid|lock|pyc|bak)$|-(?:wal|shm|journal)$|^\.(?:git)?keep$/;
/** Scripts, styles, fonts, and what a build has compressed or named after its content. */
const BUILT_FILE =
  /\.(?:css|[cm]?js|map|wasm|woff2?|[ot]tf|eot|(?:svg|json|txt|html)\.(?:gz|br))(?:\.gz|\.br)?$|\.[\da-f]{8,20}\.\w+$/;
const UPLOADS = /^uploads?$/;

export const isCodeFolder = (name: string): boolean => CODE_FOLDER.test(name);
export const isPassingFolder = (name: string): boolean => isCodeFolder(name) || isPassingName(name);

export interface FileFilter {
  readonly isCounted: (name: string) => boolean;
  /** False among backups. An app rotates those, so a database there is only a file. */
  readonly hasDatabases: boolean;
}

/** Tells which files of a folder are data. `path` begins with the root's name. */
export function filterFor(path: readonly string[]): FileFilter {
  const kind = mixedFolderOn(path);
  const isBuilt = kind === 'static' && !path.some((name) => UPLOADS.test(name));
  const isCounted = (name: string): boolean =>
    PASSING_FILE.test(name) ? kind === 'backups' && name.endsWith('.bak') : !(isBuilt && BUILT_FILE.test(name));
  return { isCounted, hasDatabases: kind !== 'backups' };
}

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

/** The database engine that keeps its files in a folder with this entry. Their number says nothing about its data. */
export const engineOf = (name: string): DatabaseEngine | undefined => ENGINE_FILES.get(name);
