import type { Socket } from 'node:net';
import { writePiece } from '../http/writer.ts';
import { faultBarrier } from './fault-barrier.ts';
import { Frames, GOING_AWAY } from './frames.ts';

export interface TunnelEnds {
  readonly client: Socket;
  /** Created with `allowHalfOpen`, like the client's socket. */
  readonly backend: Socket;
  /** The bytes already read from each side after the upgrade. */
  readonly early?: { readonly fromClient: Buffer; readonly fromBackend: Buffer };
  /** Selects how the end is signalled: a close frame between two WebSocket frames, or a half-close. */
  readonly speaks: 'websocket' | 'anything';
  /** Both sides are closed when neither has sent anything for this long. */
  readonly idleMs: number;
  /** Called once, when both connections have ended. */
  readonly ended: () => void;
  /** Called for an internal fault. Both connections are then cut. */
  readonly faulted: (error: unknown) => void;
}

/**
 * Joins two connections. Each side is read only as fast as the other accepts the bytes. A half-close is forwarded
 * without closing the other direction.
 */
export class Tunnel {
  readonly #client: Socket;
  readonly #backend: Socket;
  readonly #frames: Frames | null;
  #told = false;
  /** The client was sent a close frame: nothing of the backend may follow. */
  #muted = false;

  constructor({ client, backend, early, speaks, idleMs, ended, faulted }: TunnelEnds) {
    const barrier = faultBarrier((error) => {
      this.cut();
      faulted(error);
    });
    this.#client = client;
    this.#backend = backend;
    this.#frames = speaks === 'websocket' ? new Frames() : null;
    client.setTimeout(idleMs);
    client.on('timeout', () => this.cut());
    const toBackend = (chunk: Buffer): void => {
      if (backend.writable && !backend.write(chunk)) client.pause();
    };
    backend.on(
      'data',
      barrier((chunk: Buffer) => this.#toClient(chunk)),
    );
    client.on('data', barrier(toBackend));
    backend.on('drain', () => client.resume());
    client.on('drain', () => backend.resume());
    let open = 2;
    const closed = barrier((other: Socket): void => {
      // If the other side has finished sending, let it flush its pending output. Otherwise destroy it at once.
      if (!(other.readableEnded && other.writableEnded)) other.destroy();
      open--;
      if (open === 0) ended();
    });
    for (const [one, other] of [
      [client, backend],
      [backend, client],
    ] as const) {
      one.on('error', () => undefined); // `close` follows.
      if (one.destroyed) process.nextTick(closed, other);
      else one.once('close', () => closed(other));
      one.on('end', () => other.end()).resume();
    }
    barrier(() => {
      if (early !== undefined && early.fromClient.length > 0) toBackend(early.fromClient);
      if (early !== undefined && early.fromBackend.length > 0) this.#toClient(early.fromBackend);
      if (client.readableEnded) backend.end();
    })();
  }

  /**
   * Signals that the connection is about to close. A WebSocket's client gets `1001`, and its reply closes the backend's
   * side too. Any other backend gets a half-close, finishes its response, and its own close is forwarded.
   */
  notice(): void {
    if (this.#told) return;
    this.#told = true;
    if (this.#frames === null) {
      this.#client.pause();
      this.#client.removeAllListeners('data');
      this.#client.resume(); // What it still sends is read away, so that its own end is seen.
      this.#backend.end();
    } else if (this.#frames.between) this.#goingAway();
  }

  cut(): void {
    this.#client.destroy();
    this.#backend.destroy();
  }

  #toClient(chunk: Buffer): void {
    if (this.#muted) return;
    const frames = this.#frames;
    if (frames === null) return this.#send(chunk);
    for (let end = 0; end < chunk.length;) {
      end = frames.walk(chunk, end);
      if (!this.#told || !frames.between) continue;
      this.#send(chunk.subarray(0, end));
      return this.#goingAway();
    }
    this.#send(chunk);
  }

  #goingAway(): void {
    if (this.#frames?.closing === true) return;
    this.#muted = true;
    this.#send(GOING_AWAY);
  }

  #send(chunk: Buffer): void {
    if (this.#client.writable && !writePiece(this.#client, chunk)) this.#backend.pause();
  }
}
