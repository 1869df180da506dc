import { closeSync, fstatSync, fsyncSync, openSync, statSync } from 'node:fs';
import { basename, dirname, join } from 'node:path';
import type { DatabaseSync, StatementSync } from 'node:sqlite';
import type { LeaseRow } from '@idunn/authority';
import { type Digest, ON_WINDOWS } from '@idunn/kernel';
import { openDatabase, pinDirectory, pinFile } from '@idunn/kernel/state-files';
import { CREATE_TABLES, HAS_TABLES, INSERT_ROW, READ_ROW, UPDATE_ROW, WRITE_NONCE } from './tables.ts';

/** The new values of a row. */
export type NextRow = Pick<LeaseRow, 'epoch' | 'activation' | 'release' | 'stateSchema'>;

/**
 * One open connection to a store. It never waits (`busy` is thrown at once), never checkpoints (that would sync during
 * the write gap), and commits without syncing. POSIX releases a process's locks when it closes any descriptor of the
 * file. So this process opens a store only here, and the descriptor for `sync` is opened before the connection and
 * closed after it.
 */
export class LeaseConnection {
  readonly path: string;
  readonly #descriptor: number;
  readonly #database: DatabaseSync;
  #read: StatementSync | null = null;
  #update: StatementSync | null = null;

  constructor(root: string, store: string) {
    this.path = join(root, store);
    using directory = pinDirectory(root, dirname(store));
    const name = `${directory?.path}/${basename(store)}`;
    using file = directory === null ? null : pinFile(name);
    if (file?.status.nlink !== 1) throw new Error(`${this.path} is missing, or has several links`);
    this.#descriptor = openSync(file.path, 'r+');
    try {
      this.#database = openDatabase(name, 0);
    } catch (error) {
      closeSync(this.#descriptor);
      throw error;
    }
    try {
      this.#database.exec('PRAGMA synchronous = NORMAL; PRAGMA wal_autocheckpoint = 0;');
    } catch (error) {
      this.close();
      throw error;
    }
  }

  /** False if the path now names another file. This connection would then update a row that no program reads. */
  get current(): boolean {
    const mine = fstatSync(this.#descriptor, { bigint: true });
    const named = statSync(this.path, { bigint: true, throwIfNoEntry: false });
    return named !== undefined && named.dev === mine.dev && named.ino === mine.ino;
  }

  get empty(): boolean {
    return fstatSync(this.#descriptor).size === 0;
  }

  journalMode(): string {
    return String(this.#database.prepare('PRAGMA journal_mode').get()?.['journal_mode']);
  }

  enterWal(): void {
    this.#database.exec('PRAGMA journal_mode = WAL');
  }

  begin(): void {
    this.#database.exec('BEGIN IMMEDIATE');
  }

  commit(): void {
    this.#database.exec('COMMIT');
  }

  rollback(): void {
    if (this.#database.isTransaction) this.#database.exec('ROLLBACK');
  }

  /** True when both tables are there. */
  hasTables(): boolean {
    return this.#database.prepare(HAS_TABLES).get()?.['tables'] === 2;
  }

  /** The row; `null` when there is none. */
  row(): LeaseRow | null {
    if (this.#read === null && !this.hasTables()) return null;
    this.#read ??= this.#database.prepare(READ_ROW);
    const row = this.#read.get();
    if (row === undefined) return null;
    return {
      stateId: row['stateId'] as string,
      epoch: row['epoch'] as number,
      activation: row['activation'] as string | null,
      release: row['release'] as Digest | null,
      stateSchema: row['stateSchema'] as string,
      nonce: row['nonce'] as string | null,
    };
  }

  createRow(stateId: string, row: NextRow): void {
    this.#database.exec(CREATE_TABLES);
    this.#database.prepare(INSERT_ROW).run(stateId, row.epoch, row.activation, row.release, row.stateSchema);
  }

  update(row: NextRow): void {
    this.#update ??= this.#database.prepare(UPDATE_ROW);
    this.#update.run(row.epoch, row.activation, row.release, row.stateSchema);
  }

  writeNonce(nonce: string): void {
    this.#database.prepare(WRITE_NONCE).run(nonce);
  }

  /** Makes every commit so far durable, wherever a checkpoint may have moved it. */
  sync(): void {
    using log = pinFile(`${this.path}-wal`);
    if (log !== null) {
      // SQLite takes no lock on the log file, so closing it releases nothing.
      const descriptor = openSync(log.path, ON_WINDOWS ? 'r+' : 'r');
      try {
        fsyncSync(descriptor);
      } finally {
        closeSync(descriptor);
      }
    }
    fsyncSync(this.#descriptor);
  }

  close(): void {
    this.#database.close();
    closeSync(this.#descriptor);
  }
}
