import type { Socket } from 'node:net';
import type { Timers } from '@idunn/kernel';
import { USER_SHARE } from '../limits.ts';

/** One user's connections, and how much was read from them. Reading pauses for a user that sends too much. */
export class UserShare<Connection extends { readonly socket: Socket }> {
  readonly connections = new Set<Connection>();
  readonly #timers: Timers;
  readonly #unused: () => void;
  /** The amount read in the current period, or `null` between periods. */
  #read: { lines: number; bytes: number } | null = null;

  /** `unused` is called when the user has no connection and no running period. */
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
