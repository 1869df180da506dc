// Says which files of a project's data a copy may link. Paths are raw, and begin with a slash below the data directory.
import { closeSync, openSync, readSync, type Stats, statSync } from 'node:fs';
import { basename, dirname } from 'node:path';
import { pinSync, SQLITE_HEADER } from '@idunn/kernel/trees';
import { isDatabaseDirectory } from '../../backups/paths/databases.ts';
import { type RawPath, rawPath } from '../names.ts';
import { type ExactEntry, walkTree } from '../walk.ts';

export interface LinkRules {
  /** The directories whose files are linked, at any depth. */
  readonly linked: readonly RawPath[];
  /** The directories and files below those that are copied all the same. */
  readonly copied: readonly RawPath[];
}

/** Whether a path is one of the folders, or lies in one. */
export const isInFolders = (folders: readonly RawPath[], path: RawPath): boolean =>
  folders.some((folder) => `${path}/`.startsWith(`${folder}/`));

/** The endings of databases, logs and disk images, which programs write in place. */
const WRITTEN_IN_PLACE =
  /(?:\.(?:db|sqlite3?|rdb|duckdb|bolt|[lm]db|ibd|[lm]df|couch|aof|wal|log|qcow2|vmdk|vdi)|-(?:wal|shm|journal))$/i;
/**
 * The names of settings, notes and flat-file data, which programs often rewrite: hidden files, text formats, and plain
 * words. An upload's name has another ending, or is a number or a hash.
 */
const EDITABLE =
  /\/(?:\.[^/]*|[^/.\d]+|[^/]*\.(?:txt|md|jsonl?|ya?ml|toml|ini|conf|cfg|config|xml|csv|env|properties|ics|vcf|dat))$/i;
/** Up to this size, such a file is copied. */
const EDITABLE_BYTES = 1_048_576;
/** Marks PostgreSQL's log or a tablespace, which may lie apart from the server's directory. */
const OF_POSTGRES = /^(?:archive_status|PG_\d+_\d{9})$/;
const SQLITE_PAGE_BYTES = 512;

export class Linkable {
  readonly #linked: ReadonlySet<RawPath>;
  readonly #copied: ReadonlySet<RawPath>;
  /** Links lie beside the data directory, and none reaches a file system that is mounted inside it. */
  readonly #device: number | undefined;

  constructor({ linked, copied }: LinkRules, data: string) {
    this.#device = statSync(dirname(data), { throwIfNoEntry: false })?.dev;
    this.#linked = new Set(linked);
    this.#copied = new Set(copied);
  }

  /** Whether the rules cover a directory. `isAbove` says whether files are linked in its parent. */
  covers(path: RawPath, isAbove: boolean): boolean {
    return !this.#copied.has(path) && (isAbove || this.#linked.has(path));
  }

  /** Whether files are linked in a directory with these names. That is never so in a database. */
  inDirectory(path: RawPath, names: readonly RawPath[], isAbove: boolean): boolean {
    if (!this.covers(path, isAbove) || names.some((name) => OF_POSTGRES.test(name))) return false;
    return !isDatabaseDirectory('', (one) => names.includes(one.slice(1)));
  }

  isCopied(path: RawPath): boolean {
    return this.#copied.has(path);
  }

  /** Whether an entry of such a directory may be linked. An empty file is often a lock, and costs nothing to copy. */
  isFile({ path, file, status }: ExactEntry): boolean {
    if (!status.isFile() || status.dev !== this.#device) return false;
    if (status.size === 0 || this.isCopied(path) || WRITTEN_IN_PLACE.test(path)) return false;
    return !(status.size <= EDITABLE_BYTES && EDITABLE.test(path)) && !isSqlite(file, status);
  }
}

function isSqlite(file: Buffer, { size }: Stats): boolean {
  if (size % SQLITE_PAGE_BYTES !== 0) return false;
  using pinned = pinSync(file);
  if (pinned?.status.isFile() !== true) return false;
  using files = new DisposableStack();
  const head = Buffer.alloc(SQLITE_HEADER.length);
  readSync(files.adopt(openSync(pinned.path, 'r'), closeSync), head);
  return head.toString() === SQLITE_HEADER;
}

/** Yields the files of a data directory that the rules would link. It enters no directory that cannot have any. */
export function* linkableFiles(data: string, rules: LinkRules): Generator<ExactEntry> {
  const [linkable, linkedIn] = [new Linkable(rules, data), new Set<RawPath>()];
  const inData = (path: RawPath): RawPath => path.slice(rawPath(basename(data)).length);
  const leadsToRule = (path: RawPath): boolean => rules.linked.some((one) => `${one}/`.startsWith(`${path}/`));
  const namesIn = (directory: RawPath, names: readonly RawPath[]): readonly RawPath[] => {
    const path = inData(directory);
    if (!linkable.inDirectory(path, names, linkedIn.has(dirname(path))))
      return names.filter((name) => leadsToRule(`${path}/${name}`));
    linkedIn.add(path);
    return names;
  };
  for (const { path, ...found } of walkTree(dirname(data), basename(data), namesIn)) {
    const entry = { ...found, path: inData(path) };
    if (linkedIn.has(dirname(entry.path)) && linkable.isFile(entry)) yield entry;
  }
}
