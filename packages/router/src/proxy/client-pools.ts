import type { Socket } from 'node:net';
import { LIMITS } from '../limits.ts';
import type { Pool } from './sides.ts';

/**
 * A pool for each client of a member that sees its clients' addresses. A connection has its client's address for life,
 * so no other client's request may use it (D5). A pool ends with its last connection.
 */
export class ClientPools {
  readonly #open: (dial: () => Socket) => Pool;
  readonly #connectAs: (client: string) => Socket;
  /** The oldest comes first. */
  readonly #pools = new Map<string, Pool>();

  constructor(open: (dial: () => Socket) => Pool, connectAs: (client: string) => Socket) {
    this.#open = open;
    this.#connectAs = connectAs;
  }

  of(client: string): Pool {
    return this.#pools.get(client) ?? this.#add(client);
  }

  retire(): void {
    for (const pool of this.#pools.values()) pool.retire();
    this.#pools.clear();
  }

  #add(client: string): Pool {
    const [oldest] = this.#pools;
    if (oldest !== undefined && this.#pools.size >= LIMITS.clientPools) {
      this.#pools.delete(oldest[0]);
      oldest[1].retire();
    }
    let connections = 0;
    const closed = (): void => {
      if (--connections === 0 && this.#pools.get(client) === pool) this.#pools.delete(client);
    };
    const pool = this.#open(() => {
      connections++;
      return this.#connectAs(client).once('close', closed);
    });
    this.#pools.set(client, pool);
    return pool;
  }
}
