import { fstatSync, lstatSync, readFileSync } from 'node:fs';
import { type FileHandle, open } from 'node:fs/promises';
import { basename, dirname, join } from 'node:path';
import type { DatabaseSync } from 'node:sqlite';
import { resultCodeOf, Turns } from '@idunn/kernel';
import { openDatabase, pinDirectory, pinFile } from '@idunn/kernel/state-files';
import type { DatabaseFiles } from './log.ts';

export interface DatabasePlace {
  readonly root: string;
  readonly path: string;
}

/** Short, because SQLite's busy wait blocks this process's only thread. */
const BUSY_MS = 20;
const SQLITE_NOTADB = 26;
const UNREADABLE =
  'it is encrypted or no SQLite database; only a store of kind "files" can hold such a file in a region';

/**
 * A process loses its POSIX locks on a file when it closes any descriptor of that file. So nothing else may use a
 * database while its plain descriptors are opened or closed, and they are closed after its connections.
 */
const turns = new Turns();
const inTurn = <T>({ root, path }: DatabasePlace, act: () => Promise<T>): Promise<T> =>
  turns.take(join(root, path), act);

/** Opens a database without following symlinks. Returns `null` if it is missing or still empty. */
function connect({ root, path }: DatabasePlace): DatabaseSync | null {
  using directory = pinDirectory(root, dirname(path));
  const name = `${directory?.path}/${basename(path)}`;
  using file = directory === null ? null : pinFile(name);
  if (file === null || file.status.size === 0) return null;
  if (file.status.nlink !== 1) throw new Error(`it has ${file.status.nlink} links`);
  return openDatabase(name, BUSY_MS);
}

/** Runs `use` on a separate connection. Returns `null` if there is no database. */
export function withConnection<T>(place: DatabasePlace, use: (database: DatabaseSync) => T): Promise<T | null> {
  return inTurn(place, async () => {
    using database = connect(place);
    return database === null ? null : use(database);
  });
}

/** A database in WAL mode, open for as long as it is copied. */
export class OpenDatabase {
  readonly files: DatabaseFiles;
  readonly inode: string;
  /** The connection that takes the write lock. It never writes. */
  readonly keeper: DatabaseSync;
  readonly #place: DatabasePlace;
  readonly #all: DatabaseSync[];
  readonly #idle: DatabaseSync[] = [];

  private constructor(place: DatabasePlace, keeper: DatabaseSync, files: DatabaseFiles) {
    this.#place = place;
    this.keeper = keeper;
    this.#all = [keeper];
    this.files = files;
    this.inode = String(fstatSync(files.database.fd, { bigint: true }).ino);
  }

  static open(place: DatabasePlace): Promise<OpenDatabase | null> {
    return inTurn(place, async () => {
      using directory = pinDirectory(place.root, dirname(place.path));
      const name = `${directory?.path}/${basename(place.path)}`;
      using before = directory === null ? null : pinFile(name);
      const keeper = before === null ? null : connect(place);
      if (before === null || keeper === null) return null;
      const handles: FileHandle[] = [];
      const plain = async (side: string): Promise<FileHandle> => {
        using file = pinFile(`${name}${side}`);
        if (file?.status.nlink !== 1) throw new Error(`its file ${side} is missing, or has several links`);
        if (side === '' && file.status.ino !== before.status.ino) throw new Error('it was replaced just now');
        handles.push(await open(file.path, 'r'));
        return handles.at(-1) as FileHandle;
      };
      try {
        const mode = keeper.prepare('PRAGMA journal_mode = WAL').get()?.['journal_mode'];
        if (mode !== 'wal') throw new Error('it cannot be put into WAL mode');
        keeper.exec('PRAGMA schema_version');
        const files = { database: await plain(''), log: await plain('-wal'), index: await plain('-shm') };
        return new OpenDatabase(place, keeper, files);
      } catch (error) {
        keeper.close();
        await Promise.all(handles.map((handle) => handle.close()));
        throw resultCodeOf(error) === SQLITE_NOTADB ? new Error(UNREADABLE) : error;
      }
    });
  }

  /** False once any of the three paths names a different file. Nothing writes to the open files after that. */
  get isCurrent(): boolean {
    const { database, log, index } = this.files;
    return this.#names('', database) && this.#names('-wal', log) && this.#names('-shm', index);
  }

  /** True if the database file was moved away without its log, and nobody has opened the file now at its path. */
  get hasLeftLog(): boolean {
    if (this.#names('', this.files.database) || !this.#names('-wal', this.files.log)) return false;
    // Every connection in WAL mode holds a lock, so `/proc/locks` shows whether the new file is open. That list is
    // trusted only if it shows our own lock.
    const locks = readFileSync('/proc/locks', 'utf8');
    return locks.includes(`:${this.inode} `) && !locks.includes(`:${this.#inodeAt('')} `);
  }

  #inodeAt(side: string): bigint | undefined {
    const path = `${join(this.#place.root, this.#place.path)}${side}`;
    return lstatSync(path, { bigint: true, throwIfNoEntry: false })?.ino;
  }

  #names(side: string, { fd }: FileHandle): boolean {
    return this.#inodeAt(side) === fstatSync(fd, { bigint: true }).ino;
  }

  /**
   * Ends all our read transactions, checkpoints the whole log into the open file even if it has moved, and truncates
   * the log.
   */
  emptyLog(): void {
    for (const connection of this.#all) if (connection.isTransaction) connection.exec('ROLLBACK');
    this.keeper.exec('PRAGMA wal_checkpoint(TRUNCATE)');
  }

  /**
   * Begins a read transaction, and returns a function that ends it. No checkpoint can pass the commit at which it
   * began.
   */
  read(): () => void {
    const reader = this.#spare();
    const end = (): void => {
      if (!reader.isOpen) return;
      if (reader.isTransaction) reader.exec('ROLLBACK');
      this.#idle.push(reader);
    };
    try {
      reader.exec('BEGIN; PRAGMA schema_version');
      if (!this.isCurrent) throw new Error('it was replaced just now');
    } catch (error) {
      end();
      throw error;
    }
    return end;
  }

  /** A passive checkpoint, which never blocks. */
  checkpoint(): void {
    const connection = this.#spare();
    this.#idle.push(connection);
    connection.exec('PRAGMA schema_version; PRAGMA wal_checkpoint(PASSIVE)');
  }

  #spare(): DatabaseSync {
    const connection = this.#idle.pop() ?? connect(this.#place);
    if (connection === null) throw new Error('it has gone');
    if (!this.#all.includes(connection)) this.#all.push(connection);
    return connection;
  }

  close(): Promise<void> {
    return inTurn(this.#place, async () => {
      for (const connection of this.#all.splice(0)) connection.close();
      const { database, log, index } = this.files;
      await Promise.all([database.close(), log.close(), index.close()]);
    });
  }
}
