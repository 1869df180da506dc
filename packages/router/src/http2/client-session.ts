import type { IncomingHttpHeaders, ServerHttp2Session, ServerHttp2Stream } from 'node:http2';
import type { Socket } from 'node:net';
import { Peer } from '../http/peer.ts';
import { LIMITS } from '../limits.ts';
import { guardedBy } from '../proxy/guard.ts';
import { PhaseClock } from '../proxy/phase-clock.ts';
import type { Connection, ConnectionHost } from '../proxy/sides.ts';
import { ignore } from '../proxy/socket.ts';
import { ClientStream } from './client-stream.ts';
import { http2, SESSION_OPTIONS } from './session-options.ts';

/** A client's connection in HTTP/2. Node's server reads the frames; each stream becomes an exchange. */
export class ClientSession implements Connection {
  readonly #socket: Socket;
  readonly #session: ServerHttp2Session;
  readonly #phaseClock = new PhaseClock();
  #streams = 0;
  #used = false;
  #closing = false;

  constructor(socket: Socket, host: ConnectionHost) {
    const peer = new Peer(socket.remoteAddress ?? 'unknown', 'https', socket.localPort ?? 0, '2');
    // HTTP/2 closes streams by halves, and never its connection.
    socket.allowHalfOpen = false;
    this.#socket = socket.on('error', ignore);
    this.#session = http2().performServerHandshake(socket, SESSION_OPTIONS);
    this.#session.on('error', () => socket.destroy());
    this.#session.setLocalWindowSize(LIMITS.http2SessionWindowBytes);
    const guard = guardedBy((error) => {
      socket.destroy();
      host.faulted(error);
    });
    const begin = (stream: ServerHttp2Stream, headers: IncomingHttpHeaders, _: number, raw: string[] = []): void => {
      this.#count(stream);
      new ClientStream(stream, host).begin(headers, raw, peer);
      if (this.#closing) this.#session.close();
    };
    this.#session.on('stream', guard(begin));
  }

  /** GOAWAY names the last stream that is answered; a client sends later ones elsewhere (RFC 9113, 6.8). */
  close(idle: 'now' | 'after-answer'): void {
    this.#closing = true;
    if (idle === 'now' || this.#used) this.#session.close();
  }

  sweep(nowMs: number): void {
    if (this.#streams > 0) return;
    if (this.#session.closed || this.#session.destroyed) {
      if (this.#phaseClock.elapsedMs('lingering', nowMs) > LIMITS.lingerMs) this.#socket.destroy();
    } else if (this.#phaseClock.elapsedMs('idle', nowMs) > LIMITS.clientIdleMs) this.#session.close();
  }

  #count(stream: ServerHttp2Stream): void {
    this.#used = true;
    this.#streams++;
    this.#phaseClock.restart();
    stream.on('close', () => this.#streams--);
  }
}
