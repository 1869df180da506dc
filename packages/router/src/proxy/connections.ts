import type { Socket } from 'node:net';
import type { Clock, Timers } from '@idunn/kernel';
import { LIMITS } from '../limits.ts';
import type { Connection } from './sides.ts';

export interface ConnectionSurroundings {
  readonly clock: Clock;
  readonly timers: Timers;
  /** Called for an internal fault in a connection, outside any exchange. That connection is closed. */
  readonly faulted: (error: unknown) => void;
}

/** Tracks one listener's client connections and enforces their timeouts. */
export class Connections {
  readonly #surroundings: ConnectionSurroundings;
  readonly #connections = new Map<Socket, Connection>();
  #date = { second: -1, line: '' };
  #sweeping = false;
  #closing = false;

  constructor(surroundings: ConnectionSurroundings) {
    this.#surroundings = surroundings;
  }

  add(socket: Socket, connection: Connection): void {
    this.#connections.set(socket, connection);
    socket.on('close', () => this.#connections.delete(socket));
    if (this.#closing) connection.close('after-answer');
    if (!this.#sweeping) this.#sweepLater();
  }

  close(idle: 'now' | 'after-answer'): void {
    this.#closing = true;
    for (const [socket, connection] of this.#connections) this.contained(socket, () => connection.close(idle));
  }

  cut(): void {
    for (const socket of this.#connections.keys()) socket.destroy();
  }

  dateLine(): string {
    const second = Math.floor(this.#surroundings.clock.wallMs() / 1_000);
    if (second !== this.#date.second) {
      this.#date = { second, line: `Date: ${new Date(second * 1_000).toUTCString()}\r\n` };
    }
    return this.#date.line;
  }

  contained(socket: Socket, act: () => void): void {
    try {
      act();
    } catch (error) {
      socket.destroy();
      this.#surroundings.faulted(error);
    }
  }

  /** A listener without connections sets no timer. */
  #sweepLater(): void {
    this.#sweeping = true;
    this.#surroundings.timers.after(LIMITS.sweepMs, () => {
      const nowMs = this.#surroundings.clock.monotonicMs();
      for (const [socket, connection] of this.#connections) this.contained(socket, () => connection.sweep(nowMs));
      if (this.#connections.size > 0) this.#sweepLater();
      else this.#sweeping = false;
    });
  }
}
