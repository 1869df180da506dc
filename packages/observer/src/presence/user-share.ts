import type { Socket } from 'node:net';
import type { Timers } from '@idunn/kernel';
import { USER_SHARE } from '../limits.ts';

/** The connections of one user, and what was read of them. A user that says too much is not read for a while. */
export class UserShare<Connection extends { readonly socket: Socket }> {
  readonly connections = new Set<Connection>();
  readonly #timers: Timers;
  readonly #unused: () => void;
  /** In this period; `null` while none runs. */
  #read: { lines: number; bytes: number } | null = null;

  /** `unused`: it has no connection and owes nothing. */
  constructor(timers: Timers, unused: () => void) {
    this.#timers = timers;
    this.#unused = unused;
  }

  get isSpent(): boolean {
    return this.#read !== null && (this.#read.lines >= USER_SHARE.lines || this.#read.bytes >= USER_SHARE.bytes);
  }

  spend(lines: number, bytes: number): void {
    if (this.#read === null) this.#timers.after(USER_SHARE.periodMs, () => this.#renew());
    this.#read = { lines: (this.#read?.lines ?? 0) + lines, bytes: (this.#read?.bytes ?? 0) + bytes };
    if (this.isSpent) for (const { socket } of this.connections) socket.pause();
  }

  leave(connection: Connection): void {
    if (this.connections.delete(connection) && this.connections.size === 0 && this.#read === null) this.#unused();
  }

  #renew(): void {
    this.#read = null;
    for (const { socket } of this.connections) socket.resume();
    if (this.connections.size === 0) this.#unused();
  }
}
