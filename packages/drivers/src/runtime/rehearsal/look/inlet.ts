import { once } from 'node:events';
import { createServer, type Server, type Socket } from 'node:net';
import { unlinkIfThere } from '@idunn/system/files';

/** The relay keeps one spare connection. The program on the copy could open more, and those are dropped. */
const SPARE_LIMIT = 4;
const CONNECTIONS_LIMIT = 256;

/**
 * The way into a copy, for a look. A relay inside the copy's network connects to this socket (see `relayLook`). The
 * daemon never connects to a path there, because the program could replace that path with a link to a real socket.
 */
export class CopyInlet implements Disposable {
  readonly #server: Server = createServer((socket) => this.#accept(socket));
  readonly #sockets = new Set<Socket>();
  readonly #spare = new Set<Socket>();
  readonly #callers: ((socket: Socket | null) => void)[] = [];
  readonly #entered = Promise.withResolvers<void>();

  /** The socket is open to every user, so `path` must lie in a directory that only the relay's user can enter. */
  static async open(path: string): Promise<CopyInlet> {
    const inlet = new CopyInlet();
    inlet.#server.maxConnections = CONNECTIONS_LIMIT;
    await unlinkIfThere(path);
    await once(inlet.#server.listen({ path, writableAll: true }), 'listening');
    return inlet;
  }

  /** Resolves once the relay has connected. */
  get entered(): Promise<void> {
    return this.#entered.promise;
  }

  /** Returns a connection to the app, or `null` once the inlet is closed. */
  connect(): Promise<Socket | null> {
    if (!this.#server.listening || this.#callers.length >= CONNECTIONS_LIMIT) return Promise.resolve(null);
    return new Promise((resolve) => {
      this.#callers.push(resolve);
      this.#pair();
    });
  }

  [Symbol.dispose](): void {
    this.#server.close();
    for (const socket of this.#sockets) socket.destroy();
    for (const caller of this.#callers.splice(0)) caller(null);
  }

  #accept(socket: Socket): void {
    if (this.#spare.size >= SPARE_LIMIT) return void socket.destroy();
    for (const set of [this.#sockets, this.#spare]) {
      set.add(socket);
      socket.once('close', () => set.delete(socket));
    }
    socket.on('error', () => {});
    this.#entered.resolve();
    this.#pair();
  }

  #pair(): void {
    const [socket] = this.#spare;
    if (socket === undefined || this.#callers.length === 0) return;
    this.#spare.delete(socket);
    socket.write('\n');
    this.#callers.shift()?.(socket);
  }
}
