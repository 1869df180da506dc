import type { Server, Socket } from 'node:net';

/** The connections under TLS, which a server does not know before their handshake is done. */
export class Handshakes {
  readonly #sockets = new Set<Socket>();

  constructor(server: Server, secure: boolean) {
    if (!secure) return;
    // A TLS server only reports a handshake that failed or took too long; its socket would stay for ever.
    server.on('tlsClientError', (_error: Error, socket: Socket) => socket.destroy());
    server.on('connection', (socket: Socket) => {
      this.#sockets.add(socket);
      socket.once('close', () => this.#sockets.delete(socket));
    });
  }

  cut(): void {
    for (const socket of this.#sockets) socket.destroy();
  }
}
