import { createServer, type Server, type Socket } from 'node:net';
import type { TLSSocket, TlsOptions } from 'node:tls';
import type { Clock, Timers } from '@idunn/kernel';
import { copyOf } from '../http/grammar.ts';
import type { RequestHead } from '../http/request-head.ts';
import { ClientConnection } from '../http1/client-connection.ts';
import { ClientSession } from '../http2/client-session.ts';
import { LIMITS } from '../limits.ts';
import type { PlaceKind } from '../model/place.ts';
import { ACME_PROTOCOL, type Challenges } from '../tls/acme.ts';
import { Handshakes } from './handshakes.ts';
import { type Names, nameOf } from './names.ts';
import { answerChallenge, redirect, refuse } from './own-answer.ts';
import type { ClientSide, Connection, ConnectionHost } from './sides.ts';
import { ACCEPTED, ignore } from './socket.ts';

export interface ListenerSurroundings {
  readonly clock: Clock;
  readonly timers: Timers;
  /** Told of a fault of our own in a connection, outside any exchange; that connection is ended. */
  readonly faulted: (error: unknown) => void;
  /** Answered in place of a redirect. */
  readonly challenges?: Pick<Challenges, 'answerTo'>;
}

/** A server of requests, over TLS when it is given `tls`. It gives each request to the route of its host and path. */
export class HttpListener {
  readonly server: Server;
  readonly #names: Names;
  readonly #kind: PlaceKind;
  readonly #surroundings: ListenerSurroundings;
  readonly #connections = new Map<Socket, Connection>();
  readonly #handshakes: Handshakes;
  #date = { second: -1, line: '' };
  #sweeping = false;
  #closing = false;

  constructor(kind: PlaceKind, names: Names, tls: TlsOptions | null, surroundings: ListenerSurroundings) {
    this.#kind = kind;
    this.#names = names;
    this.#surroundings = surroundings;
    const accept = (socket: Socket): void => this.#guarded(socket, () => this.#accept(socket));
    this.server =
      tls === null
        ? createServer(ACCEPTED, accept)
        : process.getBuiltinModule('node:tls').createServer({ ...ACCEPTED, ...tls }, accept);
    this.server.maxConnections = LIMITS.clientConnectionsPerListener;
    this.#handshakes = new Handshakes(this.server, tls !== null);
  }

  /** Stops listening. Idle connections end now, busy ones with the answer that they wait for. */
  close(ended?: () => void): void {
    this.#closeConnections('now');
    this.server.close(ended);
  }

  /**
   * Stops listening; every connection ends with an answer. What seems idle may be about to ask, on a connection that it
   * was just given: whoever closes that fails a request.
   */
  closeAfterAnswers(ended: () => void): void {
    this.#closeConnections('after-answer');
    this.server.close(ended);
  }

  /** Another listener has its socket. */
  leave(): void {
    this.#closeConnections('now');
  }

  /** Ends every connection, those in the middle of a TLS handshake too. */
  cut(): void {
    for (const socket of this.#connections.keys()) socket.destroy();
    this.#handshakes.cut();
  }

  #closeConnections(idle: 'now' | 'after-answer'): void {
    this.#closing = true;
    for (const [socket, connection] of this.#connections) this.#guarded(socket, () => connection.close(idle));
  }

  #accept(socket: Socket): void {
    const { servername, alpnProtocol } = socket as Partial<TLSSocket>;
    // The handshake was the whole answer (RFC 8737, 4).
    if (alpnProtocol === ACME_PROTOCOL) return socket.on('error', ignore).destroySoon();
    const host = this.#hostFor(typeof servername === 'string' ? nameOf(servername) : null);
    const connection = alpnProtocol === 'h2' ? new ClientSession(socket, host) : new ClientConnection(socket, host);
    this.#connections.set(socket, connection);
    socket.on('close', () => this.#connections.delete(socket));
    if (this.#closing) connection.close('after-answer');
    if (!this.#sweeping) this.#sweepLater();
  }

  #hostFor(tlsName: string | null): ConnectionHost {
    // A connection almost always asks for one host.
    let host = '';
    let name = '';
    const named = (asked: string): string => {
      if (asked !== host) {
        host = copyOf(asked);
        name = nameOf(host);
      }
      return name;
    };
    return {
      dispatch: (client, head) => this.#dispatch(client, head, named(head.host), tlsName),
      isProxy: (address, asked, target) => this.#names.pathsOf(named(asked))?.routeOf(target)?.trusts(address) === true,
      dateLine: () => this.#dateLine(),
      faulted: this.#surroundings.faulted,
    };
  }

  #dispatch(client: ClientSide, head: RequestHead, name: string, tlsName: string | null): void {
    const proof = this.#kind === 'redirect' ? this.#surroundings.challenges?.answerTo(name, head.target) : null;
    if (typeof proof === 'string') return answerChallenge(client, proof);
    const paths = this.#names.pathsOf(name);
    if (paths === undefined && this.#names.first === undefined) return refuse(client, 'route-without-member');
    if (paths === undefined) return refuse(client, 'request-misdirected');
    if (this.#kind === 'redirect') {
      return redirect(client, head, (paths.routeOf(head.target) ?? paths.main).served?.contract.listen.port ?? 443);
    }
    // A connection that was made for one route's name carries no requests of another's (RFC 9110, 7.4).
    const reachable = tlsName === null ? paths : this.#names.pathsOf(tlsName);
    if (paths.hasPrefixes) paths.dispatch(client, head, reachable);
    else if (reachable?.has(paths.main) === true) paths.main.accept(client, head);
    else refuse(client, 'request-misdirected');
  }

  #dateLine(): string {
    const second = Math.floor(this.#surroundings.clock.wallMs() / 1_000);
    if (second !== this.#date.second) {
      this.#date = { second, line: `Date: ${new Date(second * 1_000).toUTCString()}\r\n` };
    }
    return this.#date.line;
  }

  /** A listener without connections sets no timer. */
  #sweepLater(): void {
    this.#sweeping = true;
    this.#surroundings.timers.after(LIMITS.sweepMs, () => {
      const nowMs = this.#surroundings.clock.monotonicMs();
      for (const [socket, connection] of this.#connections) this.#guarded(socket, () => connection.sweep(nowMs));
      if (this.#connections.size > 0) this.#sweepLater();
      else this.#sweeping = false;
    });
  }

  #guarded(socket: Socket, act: () => void): void {
    try {
      act();
    } catch (error) {
      socket.destroy();
      this.#surroundings.faulted(error);
    }
  }
}
