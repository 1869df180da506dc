import { existsSync } from 'node:fs';
import { DatabaseSync } from 'node:sqlite';
import { setImmediate as nextTurn } from 'node:timers/promises';
import { canonicalJson } from '../../canonical.ts';
import { backUpDatabase } from '../../system/sqlite-backup.ts';
import { conflictOf, type EncodedBatch, raised } from '../batch.ts';
import { chained, EMPTY_HISTORY, following, readEntry } from '../history.ts';
import type { CommitResult, RecordKey, Space } from '../port.ts';
import { StoreFault } from '../port.ts';
import { isFull, writeFault } from './faults.ts';
import { createPrivateFile, publishFile, removeFile } from './files.ts';
import { openDatabase, readHead, requireEnd, type StoreHead, writeHead } from './schema.ts';

export interface RecordRow {
  readonly id: string;
  readonly generation: number;
  readonly text: string;
}

export interface ListQuery {
  readonly space: Space;
  readonly kind: string;
  readonly prefix: string;
  readonly after: string;
  readonly limit: number;
}

export interface HistoryQuery {
  readonly subject: string | null;
  readonly after: number | null;
  readonly limit: number;
  readonly newestFirst: boolean;
}

export type BatchResult = CommitResult | StoreFault;

/** The database behind the store, used from its one thread. */
export interface Database {
  /** Applies batches in order, each atomically, with one disk sync for all of them. */
  commit(batches: readonly EncodedBatch[]): readonly BatchResult[];
  get(key: RecordKey): RecordRow | null;
  list(query: ListQuery): readonly RecordRow[];
  history(query: HistoryQuery): readonly { readonly sequence: number; readonly text: string }[];
  stateVersion(): number;
  /** Reads the chain page by page; other operations go on between the pages. */
  verifyHistory(): Promise<number>;
  /** Copies the current store into a new file, then verifies and syncs the copy. */
  backup(file: string): Promise<void>;
  close(): void;
}

/** Entries that are verified before a waiting commit may run: a few milliseconds of work. */
const VERIFIED_AT_ONCE = 100;

export function database(file: string, { mayCreate, maxBytes }: { mayCreate: boolean; maxBytes: number }): Database {
  createPrivateFile(file);
  let open = openDatabase(file, { mayCreate, maxBytes });
  let head = readHead(open);
  let statements = prepared(open);

  const generationOf = (key: RecordKey): number | 'absent' => {
    const row = statements.get.get(key.space, key.kind, key.id);
    return row === undefined ? 'absent' : Number(row['generation']);
  };

  const apply = (before: StoreHead, batch: EncodedBatch): { next: StoreHead; result: CommitResult } => {
    const conflict = conflictOf(batch, generationOf, before.versions.catalogue);
    if (conflict !== null) return { next: before, result: { kind: 'conflict', ...conflict } };
    const versions = raised(before.versions, batch);
    for (const { key, text } of batch.mutations) {
      if (text === null) statements.remove.run(key.space, key.kind, key.id);
      else statements.put.run(key.space, key.kind, key.id, versions[key.space], text);
    }
    let { history } = before;
    for (const draft of batch.history) {
      const entry = chained(history, draft);
      statements.append.run(entry.sequence, entry.subject, canonicalJson(entry));
      history = entry;
    }
    const generations = batch.mutations.map(({ key }) => versions[key.space]);
    return {
      next: { versions, history: { sequence: history.sequence, digest: history.digest } },
      result: { kind: 'committed', stateVersion: versions.catalogue, generations },
    };
  };

  /** After an uncertain write, only the file shows the result. Reopen it, or leave the store closed. */
  const reopen = (): void => {
    open.close();
    try {
      open = openDatabase(file, { mayCreate: false, maxBytes });
      head = readHead(open);
      statements = prepared(open);
    } catch {
      // The connection stays closed: every later operation is a fault.
    }
  };

  const together = (batches: readonly EncodedBatch[]): readonly BatchResult[] => {
    let next = head;
    const results: CommitResult[] = [];
    open.exec('BEGIN IMMEDIATE');
    try {
      for (const batch of batches) {
        const applied = apply(next, batch);
        next = applied.next;
        results.push(applied.result);
      }
      writeHead(open, next);
    } catch (error) {
      rollback(open);
      throw error;
    }
    try {
      open.exec('COMMIT');
    } catch (error) {
      if (isFull(error)) {
        rollback(open);
        throw error;
      }
      reopen();
      const because = writeFault(error).message;
      return results.map((result) => (result.kind === 'committed' ? { kind: 'unknown', because } : result));
    }
    head = next;
    return results;
  };

  const commit: Database['commit'] = (batches) => {
    try {
      return together(batches);
    } catch (error) {
      // Retry one by one, so that a batch that cannot be written does not fail the others.
      return batches.length > 1 ? batches.flatMap((batch) => commit([batch])) : [writeFault(error)];
    }
  };

  return {
    commit,
    get(key) {
      const row = statements.get.get(key.space, key.kind, key.id);
      return row === undefined ? null : rowOf(row);
    },
    list: ({ space, kind, prefix, after, limit }) =>
      // Ids are visible ASCII, so DEL sorts after every id with the prefix.
      statements.list.all(space, kind, prefix, `${prefix}\x7f`, after, limit).map(rowOf),
    history: ({ subject, after, limit, newestFirst }) =>
      statements.history[newestFirst ? 'newest' : 'oldest'][subject === null ? 'ofAll' : 'ofOne']
        .all(...(subject === null ? [] : [subject]), after ?? (newestFirst ? Number.MAX_SAFE_INTEGER : 0), limit)
        .map((row) => ({ sequence: Number(row['sequence']), text: String(row['entry']) })),
    stateVersion: () => head.versions.catalogue,
    async verifyHistory() {
      for (let verified = EMPTY_HISTORY; ; await nextTurn()) {
        const rows = statements.history.oldest.ofAll.all(verified.sequence, VERIFIED_AT_ONCE);
        for (const row of rows)
          verified = following(verified, readEntry(String(row['entry']), Number(row['sequence'])));
        if (rows.length < VERIFIED_AT_ONCE) return requireEnd(open, verified).sequence;
      }
    },
    async backup(to) {
      if (existsSync(to)) throw new StoreFault('store-write-failed', `There is a file ${to} already.`);
      const draft = `${to}.draft`;
      removeFile(draft);
      createPrivateFile(draft);
      try {
        await copy(file, draft);
        openDatabase(draft, { mayCreate: false, maxBytes }).close();
        publishFile(draft, to);
      } catch (error) {
        removeFile(draft);
        throw writeFault(error);
      }
    },
    close() {
      if (open.isOpen) open.close();
    },
  };
}

/**
 * Copies in one long read transaction on a separate connection. Concurrent writes neither enter the copy nor disturb
 * it.
 */
async function copy(file: string, to: string): Promise<void> {
  const source = new DatabaseSync(file, { readOnly: true });
  try {
    await backUpDatabase(source, to);
  } finally {
    source.close();
  }
}

function rollback(open: DatabaseSync): void {
  if (open.isTransaction) open.exec('ROLLBACK');
}

const rowOf = (row: Record<string, unknown>): RecordRow => ({
  id: String(row['id']),
  generation: Number(row['generation']),
  text: String(row['value']),
});

function prepared(open: DatabaseSync) {
  return {
    get: open.prepare('SELECT id, generation, value FROM record WHERE space = ? AND kind = ? AND id = ?'),
    put: open.prepare('INSERT OR REPLACE INTO record (space, kind, id, generation, value) VALUES (?, ?, ?, ?, ?)'),
    remove: open.prepare('DELETE FROM record WHERE space = ? AND kind = ? AND id = ?'),
    list: open.prepare(
      `SELECT id, generation, value FROM record
       WHERE space = ? AND kind = ? AND id >= ? AND id < ? AND id > ? ORDER BY id LIMIT ?`,
    ),
    append: open.prepare('INSERT INTO history (sequence, subject, entry) VALUES (?, ?, ?)'),
    history: {
      oldest: historyStatements(open, '>', 'ASC'),
      newest: historyStatements(open, '<', 'DESC'),
    },
  };
}

function historyStatements(open: DatabaseSync, behind: '<' | '>', order: 'ASC' | 'DESC') {
  const page = `sequence ${behind} ? ORDER BY sequence ${order} LIMIT ?`;
  return {
    ofAll: open.prepare(`SELECT sequence, entry FROM history WHERE ${page}`),
    ofOne: open.prepare(`SELECT sequence, entry FROM history WHERE subject = ? AND ${page}`),
  };
}
