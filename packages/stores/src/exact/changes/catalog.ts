// What one side knows of a tree: its entries, where each block is stored, and the blocks' digests.
import { rmSync } from 'node:fs';
import { DatabaseSync, type SQLInputValue, type StatementSync } from 'node:sqlite';
import type { RawPath } from '../names.ts';
import { BLOCK_BYTES, type ListedTreeEntry, type ListHeader, SEGMENT_BLOCKS } from './format.ts';
import { catalogIn } from './orders.ts';
import { Segment } from './segment.ts';

const TABLES = {
  progress: '(id INTEGER PRIMARY KEY, value TEXT)',
  entries:
    '(path TEXT PRIMARY KEY, parent TEXT, entry TEXT, kind TEXT, size INTEGER, mtime INTEGER, ' +
    "stamp TEXT DEFAULT '', ctime REAL, listing TEXT) WITHOUT ROWID",
  segments: '(path TEXT, number INTEGER, runs TEXT, stamp TEXT, digests BLOB, PRIMARY KEY (path, number))',
  packs: '(name TEXT PRIMARY KEY, key TEXT, blocks INTEGER) WITHOUT ROWID',
  /** The sender's records for the next list. */
  pending: '(id INTEGER PRIMARY KEY, record TEXT)',
  /** The receiver's entries that differ from its tree. `kept` is how many of a file's bytes may stay; -1 if none. */
  touched: '(path TEXT PRIMARY KEY, kept INTEGER) WITHOUT ROWID',
  /** The runs of blocks that the receiver has yet to write. `at` is the index of the first in its pack. */
  writes: '(pack TEXT, path TEXT, segment INTEGER, first INTEGER, count INTEGER, at INTEGER)',
} as const;
const INDEXES = [
  'entries_by_parent ON entries (parent)',
  'entries_by_size ON entries (size, mtime)',
  "links ON entries (path) WHERE kind = 'link'",
  'writes_by_pack ON writes (pack)',
];
/** SQLite's codes for a file that is damaged, or no database. */
const DAMAGED = [11, 26];

export interface CatalogProgress {
  /** The last list that was written or read. */
  readonly last?: ListHeader | undefined;
  /** The inode of the received tree. Only a receiver has it. */
  readonly tree?: number | undefined;
  /** The sender's series, which may have no list yet. */
  readonly series?: number;
  /** The last list that had arrived when the sender began with an empty catalog. */
  readonly emptiedAt?: number | null;
  /** The sender's catalog has changed since the last list. */
  readonly isAhead?: boolean;
  /** The next list must be a full one. */
  readonly isFullDue?: boolean;
  /** The size of the last full list. */
  readonly fullBytes?: number;
  /** The size of the lists after it. */
  readonly laterBytes?: number;
  /** How many blocks were sent after it. */
  readonly laterBlocks?: number;
  /** Names the key of the last full list. */
  readonly key?: string;
}

export interface CatalogRow {
  readonly path: RawPath;
  /** A `ListedTreeEntry` as JSON. */
  readonly entry: string;
  /** The file whose blocks the digests describe. Empty if they must be compared again. */
  readonly stamp: string;
  readonly ctime: number | null;
  /** For a directory, a digest of its entries as they were last seen. */
  readonly listing: string | null;
}

/** A query whose rows have this type. Nothing checks that. */
type QueryOf<Row> = string & { readonly row?: Row };

export const parentOf = (path: RawPath): RawPath => path.slice(0, path.lastIndexOf('/'));

export class BlockCatalog implements Disposable {
  readonly #database: DatabaseSync;
  readonly #statements = new Map<string, StatementSync>();

  /** Opens the catalog, and begins a transaction. That also keeps out the process of a daemon that has died. */
  constructor(work: string) {
    this.#database = new DatabaseSync(catalogIn(work), { timeout: 30_000 });
    this.#database.exec('PRAGMA journal_mode = TRUNCATE; PRAGMA synchronous = FULL; PRAGMA locking_mode = EXCLUSIVE');
    this.#database.exec('BEGIN EXCLUSIVE');
    for (const [name, columns] of Object.entries(TABLES))
      this.#database.exec(`CREATE TABLE IF NOT EXISTS ${name} ${columns}`);
    for (const index of INDEXES) this.#database.exec(`CREATE INDEX IF NOT EXISTS ${index}`);
  }

  /** Deletes a catalog that `error` shows to be damaged. The next call then sends or fetches everything. */
  static dropIfDamaged(work: string, error: unknown): void {
    if (!DAMAGED.includes(Number(Object(error).errcode) & 0xff)) return;
    for (const side of ['-journal', '']) rmSync(catalogIn(work) + side, { force: true });
  }

  #prepared(sql: string): StatementSync {
    const statement = this.#statements.get(sql) ?? this.#database.prepare(sql);
    this.#statements.set(sql, statement);
    return statement;
  }

  run(sql: string, ...values: SQLInputValue[]): void {
    this.#prepared(sql).run(...values);
  }

  one<Row>(sql: QueryOf<Row>, ...values: SQLInputValue[]): Row | undefined {
    return this.#prepared(sql).get(...values) as Row | undefined;
  }

  all<Row>(sql: QueryOf<Row>, ...values: SQLInputValue[]): readonly Row[] {
    return this.#prepared(sql).all(...values) as Row[];
  }

  /** For results of any size. The caller must not change the table meanwhile. */
  each<Row>(sql: QueryOf<Row>, ...values: SQLInputValue[]): Iterable<Row> {
    return this.#prepared(sql).iterate(...values) as Iterable<Row>;
  }

  commit(): void {
    this.#database.exec('COMMIT; BEGIN EXCLUSIVE');
  }

  clear(): void {
    for (const name of Object.keys(TABLES)) this.#database.exec(`DELETE FROM ${name}`);
  }

  get progress(): CatalogProgress {
    return JSON.parse(this.one<{ value: string }>('SELECT value FROM progress')?.value ?? '{}');
  }

  note(change: CatalogProgress): void {
    const [before, after] = [this.progress, { ...this.progress, ...change }].map((value) => JSON.stringify(value));
    if (after !== before) this.run('REPLACE INTO progress VALUES (1, ?)', after ?? '');
  }

  row(path: RawPath): CatalogRow | undefined {
    return this.one('SELECT path, entry, stamp, ctime, listing FROM entries WHERE path = ?', path);
  }

  entry(path: RawPath): ListedTreeEntry | undefined {
    const row = this.row(path);
    return row && JSON.parse(row.entry);
  }

  /** The paths of a directory's entries. With `isChosen`, only some of them. */
  children(directory: RawPath, isChosen: (path: RawPath) => boolean = () => true): readonly RawPath[] {
    const paths: RawPath[] = [];
    for (const { path } of this.each<{ path: RawPath }>('SELECT path FROM entries WHERE parent = ?', directory))
      if (isChosen(path)) paths.push(path);
    return paths;
  }

  /** Stores an entry, and drops the blocks past its end. */
  putEntry(path: RawPath, entry: ListedTreeEntry): void {
    this.run(
      'INSERT INTO entries (path, parent, entry, kind, size, mtime) VALUES (?, ?, ?, ?, ?, ?) ON CONFLICT DO ' +
        'UPDATE SET entry = excluded.entry, kind = excluded.kind, size = excluded.size, mtime = excluded.mtime',
      path,
      path === '' ? null : parentOf(path),
      JSON.stringify(entry),
      entry.kind,
      entry.size,
      entry.mtimeMs,
    );
    const blocks = Math.ceil(entry.size / BLOCK_BYTES);
    const [number, rest] = [Math.floor(blocks / SEGMENT_BLOCKS), blocks % SEGMENT_BLOCKS];
    this.run('DELETE FROM segments WHERE path = ? AND number >= ?', path, rest === 0 ? number : number + 1);
    const sql = 'SELECT 1 FROM segments WHERE path = ? AND number = ? AND length(digests) > 8 * ?';
    if (this.one(sql, path, number, rest) === undefined) return;
    const { segment } = this.segment(path, number);
    segment.truncate(rest);
    this.putSegment(path, number, segment);
  }

  removeEntry(path: RawPath): void {
    this.run('DELETE FROM entries WHERE path = ?', path);
    this.run('DELETE FROM segments WHERE path = ?', path);
  }

  /** A segment, with the fingerprint of the file that it was last compared with. `undefined` if it was always zeros. */
  segment(path: RawPath, number: number): { readonly segment: Segment; readonly stamp: string | undefined } {
    const sql = 'SELECT runs, digests, stamp FROM segments WHERE path = ? AND number = ?';
    const row = this.one<{ runs: string; digests: Uint8Array; stamp: string }>(sql, path, number);
    return { segment: new Segment(row && JSON.parse(row.runs), row?.digests), stamp: row?.stamp };
  }

  segmentNumbers(path: RawPath): readonly number[] {
    const rows = this.all<{ number: number }>('SELECT number FROM segments WHERE path = ? ORDER BY number', path);
    return rows.map(({ number }) => number);
  }

  putSegment(path: RawPath, number: number, segment: Segment, stamp = ''): void {
    const runs = JSON.stringify(segment.runs());
    this.run('REPLACE INTO segments VALUES (?, ?, ?, ?, ?)', path, number, runs, stamp, segment.digests());
  }

  [Symbol.dispose](): void {
    this.#database.close();
  }
}
