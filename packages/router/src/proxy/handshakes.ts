import type { Server, Socket } from 'node:net';

/** Tracks the raw sockets under TLS, which a server does not expose until their handshake is done. */
export class Handshakes {
  readonly #sockets = new Set<Socket>();

  constructor(server: Server, secure: boolean) {
    if (!secure) return;
    // A TLS server only reports a failed or timed-out handshake, so destroy the socket, or it would stay open forever.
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
