import { createServer, type Server, type Socket } from 'node:net';
import type { TLSSocket, TlsOptions } from 'node:tls';
import { FORWARD_PROTOCOL } from '../forwarding/schema.ts';
import { copyOf } from '../http/grammar.ts';
import type { RequestHead } from '../http/request-head.ts';
import { ClientConnection } from '../http1/client-connection.ts';
import { ClientSession } from '../http2/client-session.ts';
import { LIMITS } from '../limits.ts';
import { nameOf, type PlaceKind } from '../model/place.ts';
import { ACME_PROTOCOL, type Challenges } from '../tls/acme.ts';
import { type ConnectionSurroundings, Connections } from './connections.ts';
import { Handshakes } from './handshakes.ts';
import type { Names } from './names.ts';
import { answerChallenge, redirect, refuse } from './own-answer.ts';
import type { Paths } from './paths.ts';
import type { ClientSide, ConnectionHost } from './sides.ts';
import { ACCEPTED, ignore } from './socket.ts';

export interface ListenerSurroundings extends ConnectionSurroundings {
  /** ACME challenges, which are served instead of a redirect or a route over TLS. */
  readonly challenges?: Pick<Challenges, 'answerTo'>;
  /** Whether the certificate that a connection for `tlsName` gets is a wildcard over `name`. */
  readonly isCertified?: (tlsName: string, name: string) => boolean;
  /** Takes the request with which a service's old machine enters. */
  readonly admitRouter?: ((client: ClientSide, head: RequestHead) => void) | undefined;
}

/** An HTTP server, with TLS if `tls` is given. It dispatches each request to the website for its host and path. */
export class HttpListener {
  readonly server: Server;
  readonly #names: Names;
  readonly #kind: PlaceKind;
  readonly #surroundings: ListenerSurroundings;
  readonly #connections: Connections;
  readonly #handshakes: Handshakes;

  constructor(kind: PlaceKind, names: Names, tls: TlsOptions | null, surroundings: ListenerSurroundings) {
    this.#kind = kind;
    this.#names = names;
    this.#surroundings = surroundings;
    this.#connections = new Connections(surroundings);
    const accept = (socket: Socket): void => this.#connections.contained(socket, () => this.#accept(socket));
    this.server =
      tls === null
        ? createServer(ACCEPTED, accept)
        : process.getBuiltinModule('node:tls').createServer({ ...ACCEPTED, ...tls }, accept);
    this.server.maxConnections = LIMITS.clientConnectionsPerListener;
    this.#handshakes = new Handshakes(this.server, tls !== null);
  }

  /** Stops listening. Idle connections close now, and busy ones after their pending response. */
  close(ended?: () => void): void {
    this.#connections.close('now');
    this.server.close(ended);
  }

  /**
   * Stops listening, and closes each connection only after a response. A connection that looks idle may be new and
   * about to send a request, which closing it would fail.
   */
  closeAfterAnswers(ended: () => void): void {
    this.#connections.close('after-answer');
    this.server.close(ended);
  }

  /** Called after another listener has taken over the socket. */
  leave(): void {
    this.#connections.close('now');
  }

  /** Destroys every connection, including those in a TLS handshake. */
  cut(): void {
    this.#connections.cut();
    this.#handshakes.cut();
  }

  #accept(socket: Socket): void {
    const { servername, alpnProtocol } = socket as Partial<TLSSocket>;
    // For an ACME challenge, the TLS handshake is the whole answer, so close the connection (RFC 8737, 4).
    if (alpnProtocol === ACME_PROTOCOL) return socket.on('error', ignore).destroySoon();
    const host = this.#hostFor(typeof servername === 'string' ? nameOf(servername) : null);
    const connection = alpnProtocol === 'h2' ? new ClientSession(socket, host) : new ClientConnection(socket, host);
    this.#connections.add(socket, connection);
  }

  #hostFor(tlsName: string | null): ConnectionHost {
    // Cache the last host's normalized name, because a connection almost always asks for only one host.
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
      isProxy: (address, asked, target) =>
        this.#names.pathsOf(named(asked))?.websiteOf(target)?.route.trusts(address) === true,
      isTransparent: () => this.#names.first?.route.isTransparent === true,
      dateLine: () => this.#connections.dateLine(),
      faulted: this.#surroundings.faulted,
    };
  }

  #dispatch(client: ClientSide, head: RequestHead, name: string, tlsName: string | null): void {
    const { admitRouter } = this.#surroundings;
    if (head.upgrade === FORWARD_PROTOCOL && admitRouter !== undefined) return admitRouter(client, head);
    // ACME challenges are answered over HTTPS too: a CDN may redirect all HTTP there, and the certificate authority
    // follows the redirect.
    const proof = this.#kind === 'http' ? null : this.#surroundings.challenges?.answerTo(name, head.target);
    if (typeof proof === 'string') return answerChallenge(client, proof);
    if (!(proof instanceof Promise)) return this.#route(client, head, name, tlsName);
    proof
      .then((body) => (body === null ? this.#route(client, head, name, tlsName) : answerChallenge(client, body)))
      .catch(this.#surroundings.faulted);
  }

  #route(client: ClientSide, head: RequestHead, name: string, tlsName: string | null): void {
    const paths = this.#names.pathsOf(name);
    if (paths === undefined && this.#names.first === undefined) return refuse(client, 'route-without-member');
    if (paths === undefined) return refuse(client, 'request-misdirected');
    if (this.#kind === 'redirect') {
      const website = paths.websiteOf(head.target) ?? paths.main;
      return redirect(client, head, website.address?.listen.port ?? 443, website.route.noindex);
    }
    const reachable = tlsName === null ? paths : this.#reachable(paths, name, tlsName);
    if (paths.hasPrefixes) paths.dispatch(client, head, reachable);
    else if (reachable?.has(paths.main.route) === true) paths.main.accept(client, head);
    else refuse(client, 'request-misdirected');
  }

  /**
   * Returns the routes that a TLS connection may reach. A connection that was opened for one route's name must not
   * carry requests for another route (RFC 9110, 7.4). Names under one of Idunn's wildcard certificates are the
   * exception, because browsers share a connection among them, and not all browsers retry after a 421.
   */
  #reachable(wanted: Paths, name: string, tlsName: string): Paths | undefined {
    const opened = this.#names.pathsOf(tlsName);
    const tls = wanted.main.address?.tls;
    if (opened === wanted || tls?.acme !== true || tls.http2 === false) return opened;
    return this.#surroundings.isCertified?.(tlsName, name) === true ? wanted : opened;
  }
}
