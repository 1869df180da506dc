import { EventEmitter } from 'node:events';
import type { Socket } from 'node:net';

/** As much of a socket as a connection uses, in memory and without a turn of the event loop. */
export class MemorySocket extends EventEmitter {
  written = '';
  destroyed = false;
  writableEnded = false;
  writableLength = 0;
  writableCorked = 0;
  writableNeedDrain = false;
  #paused = false;

  get socket(): Socket {
    return this as unknown as Socket;
  }

  receive(text: string): void {
    if (!this.destroyed) this.emit('data', Buffer.from(text, 'latin1'));
  }

  write(bytes: string | Buffer): boolean {
    this.written += typeof bytes === 'string' ? bytes : bytes.toString('latin1');
    return true;
  }

  pause(): this {
    this.#paused = true;
    return this;
  }

  resume(): void {
    this.#paused = false;
  }

  isPaused(): boolean {
    return this.#paused;
  }

  end(): void {
    this.writableEnded = true;
  }

  destroy(): void {
    this.destroyed = true;
  }

  destroySoon(): void {
    this.destroy();
  }
}
