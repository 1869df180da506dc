import type { Socket } from 'node:net';
import type { Timers } from '@idunn/kernel';
import type { RequestHead } from '../http/request-head.ts';
import { LIMITS } from '../limits.ts';
import { faultBarrier } from '../proxy/fault-barrier.ts';
import type { Backend, BackendEvents, Pool } from '../proxy/sides.ts';
import { BackendConnection, type ConnectionOwner } from './backend-connection.ts';

/**
 * A connection is closed once this many periodic checks have found it idle. That is at least one check before
 * `backendIdleMs`.
 */
const IDLE_SWEEPS = 4;

/** The HTTP/1.1 connections to one member. They are opened on demand, and the most recently freed is reused first. */
export class Http1Pool implements Pool, ConnectionOwner {
  readonly faulted: (error: unknown) => void;
  readonly #dial: () => Socket;
  readonly #timers: Timers;
  readonly #all = new Set<BackendConnection>();
  readonly #idle: BackendConnection[] = [];
  #sweeping = false;

  constructor(dial: () => Socket, timers: Timers, faulted: (error: unknown) => void) {
    this.#dial = dial;
    this.#timers = timers;
    this.faulted = faulted;
  }

  send(head: RequestHead, events: BackendEvents, fresh: boolean): Backend {
    const idle = this.#idle.pop();
    const connection = idle?.isOpen === true && !fresh ? idle : this.#connect();
    // A new connection replaces an idle one, so the pool never exceeds the peak of concurrent requests.
    if (idle !== connection) idle?.abort();
    connection.send(head, events);
    return connection;
  }

  /** How many connections the service keeps open from one request to the next. */
  get kept(): number {
    return [...this.#all].filter(({ isKept }) => isKept).length;
  }

  /**
   * Opens idle connections in advance. They are used in the order of opening, because a service with few workers has
   * accepted the earliest ones.
   */
  openAhead(count: number, dial: () => Socket): void {
    const opened = Array.from({ length: count }, () => new BackendConnection(dial(), this, true));
    for (const connection of opened.toReversed()) {
      this.#all.add(connection);
      this.freed(connection);
    }
  }

  retire(): void {
    for (const connection of this.#all) connection.reusable = false;
    this.#all.clear();
    for (const connection of this.#idle.splice(0)) connection.abort();
  }

  freed(connection: BackendConnection): void {
    if (this.#idle.length >= LIMITS.backendIdleConnections) return connection.abort();
    connection.idleSweeps = 0;
    this.#idle.push(connection);
    if (!this.#sweeping) this.#sweepLater();
  }

  removed(connection: BackendConnection): void {
    const at = this.#all.delete(connection) ? this.#idle.indexOf(connection) : -1;
    if (at !== -1) this.#idle.splice(at, 1);
  }

  #connect(): BackendConnection {
    const socket = this.#dial();
    const connection = new BackendConnection(socket, this);
    this.#all.add(connection);
    // If this connection gets no reply, retire the others: a service that serves one connection at a time would keep it
    // waiting.
    const withdraw = this.#after(LIMITS.backendMuteMs, () => {
      if (socket.bytesRead > 0) return;
      const wasReusable = this.#all.delete(connection);
      this.retire();
      if (wasReusable) this.#all.add(connection);
    });
    socket.once('close', withdraw);
    return connection;
  }

  #after(delayMs: number, act: () => void): () => void {
    return this.#timers.after(delayMs, faultBarrier(this.faulted)(act));
  }

  #sweepLater(): void {
    this.#sweeping = true;
    this.#after(LIMITS.backendIdleMs / (IDLE_SWEEPS + 1), () => {
      this.#sweeping = false;
      for (const connection of this.#idle.filter((one) => ++one.idleSweeps >= IDLE_SWEEPS)) connection.abort();
      if (this.#idle.length > 0) this.#sweepLater();
    });
  }
}
