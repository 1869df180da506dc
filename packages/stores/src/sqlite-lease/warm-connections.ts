import { join } from 'node:path';
import { LeaseConnection } from './store-connection.ts';

/** The limit on open connections, at four descriptors each. The least recently used is closed first. */
const WARM_LIMIT = 64;

/** Keeps a connection to each store open, so that a swap finds the database and its statements ready. */
export class WarmConnections {
  readonly #open = new Map<string, LeaseConnection>();

  /** The connection to the file that the path names now. Throws what SQLite throws. */
  open(root: string, store: string): LeaseConnection {
    const path = join(root, store);
    const cached = this.#open.get(path);
    const isCurrent = cached?.current === true;
    this.#open.delete(path);
    if (cached !== undefined && !isCurrent) cached.close();
    const connection = cached !== undefined && isCurrent ? cached : new LeaseConnection(root, store);
    // Reinsert, so that the map's first entry is the least recently used.
    this.#open.set(path, connection);
    this.#evict();
    return connection;
  }

  /** Closes the connections to the stores of one state. */
  closeIn(root: string): void {
    for (const [path, connection] of this.#open) {
      if (!path.startsWith(join(root, '/'))) continue;
      this.#open.delete(path);
      connection.close();
    }
  }

  close(): void {
    for (const connection of this.#open.values()) connection.close();
    this.#open.clear();
  }

  #evict(): void {
    const [oldest] = this.#open;
    if (oldest === undefined || this.#open.size <= WARM_LIMIT) return;
    this.#open.delete(oldest[0]);
    oldest[1].close();
  }
}
