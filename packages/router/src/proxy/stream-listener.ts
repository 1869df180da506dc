import { createServer, type Server, type Socket } from 'node:net';
import type { TLSSocket, TlsOptions } from 'node:tls';
import { LIMITS } from '../limits.ts';
import { nameOf } from '../model/place.ts';
import { Handshakes } from './handshakes.ts';
import type { Names } from './names.ts';
import { ACCEPTED, reset } from './socket.ts';

/** A TCP server, with TLS if `tls` is given. With TLS, the client's server name (SNI) selects the route. */
export class StreamListener {
  readonly server: Server;
  readonly #handshakes: Handshakes;

  constructor(names: Names, tls: TlsOptions | null) {
    const take = (socket: Socket): void => {
      const { servername } = socket as Partial<TLSSocket>;
      const website = typeof servername === 'string' ? names.find(nameOf(servername)) : names.find('');
      if (website === undefined) reset(socket);
      else website.route.acceptStream(socket);
    };
    this.server =
      tls === null
        ? createServer({ ...ACCEPTED, pauseOnConnect: true }, take)
        : process.getBuiltinModule('node:tls').createServer({ ...ACCEPTED, ...tls }, take);
    this.#handshakes = new Handshakes(this.server, tls !== null);
    this.server.maxConnections = LIMITS.clientConnectionsPerListener;
  }

  /** Destroys the connections that are in a TLS handshake. Streams are closed by their routes. */
  cut(): void {
    this.#handshakes.cut();
  }

  /** Called after another listener has taken over the socket. Streams are closed by their routes. */
  leave(): void {}

  close(ended?: () => void): void {
    this.server.close(ended);
  }

  closeAfterAnswers(ended: () => void): void {
    this.close(ended);
  }
}
