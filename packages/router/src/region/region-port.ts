import type { Socket } from 'node:net';
import type { Server } from 'node:tls';
import type { ListenAddress } from '@idunn/config';
import { FIRST_WEBSITE } from '@idunn/config/model/websites';
import { type Refusal, refusal } from '@idunn/kernel';
import type { Forwarding } from '../http/peer.ts';
import { ClientConnection } from '../http1/client-connection.ts';
import { LIMITS } from '../limits.ts';
import { whereOf } from '../log.ts';
import { addressText } from '../model/place.ts';
import { Connections } from '../proxy/connections.ts';
import { Handshakes } from '../proxy/handshakes.ts';
import { listen } from '../proxy/listeners.ts';
import { refuse } from '../proxy/own-answer.ts';
import type { LiveRoute } from '../proxy/route.ts';
import type { RouteSurroundings } from '../proxy/route-surroundings.ts';
import type { ConnectionHost } from '../proxy/sides.ts';
import { ignore } from '../proxy/socket.ts';
import type { Inheritance } from '../succession/inheritance.ts';
import type { PendingChallenge } from '../tls/acme.ts';
import { passToDaemon, turnAway } from './daemon-link.ts';
import { type News, openingSchema, type PeerOpening, type Whereabouts } from './schema.ts';
import { lineOf, type PeerWire, readLine } from './wire.ts';

export interface PortSurroundings extends Pick<RouteSurroundings, 'clock' | 'timers' | 'log'> {
  readonly inheritance: Inheritance;
  readonly runtime?: string;
  readonly hear: (services: readonly Whereabouts[]) => void;
  readonly hearSites?: (news: News) => void;
  readonly news: () => News;
  readonly routeOf: (service: string) => LiveRoute | undefined;
  readonly challengeOf: (name: string) => PendingChallenge | null;
}

/** Keeps the forwarding headers from the first router, which has already identified the client. */
const AS_TOLD: Forwarding = {
  forwardedLines: (_host, _target, told) =>
    Array.from(told ?? [], ([name, value]) => `${name.replace(/\b[a-z]/g, upper)}: ${value}\r\n`).join(''),
};
const upper = (letter: string): string => letter.toUpperCase();

const LISTEN_AGAIN_MS = 1_000;

/** The one port at which the other routers reach this one, for all services. */
export class RegionPort {
  readonly server: Server;
  readonly text: string;
  /** Why the port is not listening. It keeps retrying. */
  problem: Refusal | null = null;
  readonly #address: ListenAddress;
  readonly #surroundings: PortSurroundings;
  readonly #connections: Connections;
  readonly #handshakes: Handshakes;
  #closed = false;

  constructor(address: ListenAddress, wire: PeerWire, surroundings: PortSurroundings) {
    this.#address = address;
    this.text = addressText(address);
    this.#surroundings = surroundings;
    this.#connections = new Connections({ ...surroundings, faulted: this.#faulted });
    this.server = wire.server((socket) => this.#accept(socket));
    this.server.maxConnections = LIMITS.clientConnectionsPerListener;
    this.server.on('error', ignore); // `listen` reports its own; any other is one connection's.
    this.#handshakes = new Handshakes(this.server, true);
  }

  async listen(): Promise<void> {
    const { inheritance, log, timers } = this.#surroundings;
    if (this.#closed) return;
    const fault = await listen(this.server, { address: this.#address, text: this.text }, inheritance);
    const reason = `The router cannot listen on ${this.text} for the other machines: ${fault}.`;
    if (fault !== null && this.problem === null) log.write('router-address-unavailable', { reason });
    this.problem = fault === null ? null : refusal('router-address-unavailable', reason);
    if (fault !== null) timers.after(LISTEN_AGAIN_MS, () => void this.listen());
  }

  /** Stops listening, and resolves when every connection has closed. */
  close(idle: 'now' | 'after-answer'): Promise<void> {
    this.#closed = true;
    this.#connections.close(idle);
    return new Promise((resolve) => this.server.close(() => resolve()));
  }

  cut(): void {
    this.#handshakes.cut();
  }

  readonly #faulted = (error: unknown): void =>
    this.#surroundings.log.write('exchange-fault', { address: this.text, error: whereOf(error) });

  #accept(socket: Socket): void {
    readLine(socket.on('error', ignore), openingSchema, LIMITS.handshakeMs, this.#surroundings.timers, (reply) =>
      this.#connections.contained(socket, () => ('said' in reply ? this.#open(socket, reply.said) : socket.destroy())),
    );
  }

  #open(socket: Socket, opening: PeerOpening): void {
    const { hear, hearSites, news, routeOf, challengeOf, runtime } = this.#surroundings;
    if (opening.kind === 'daemon') {
      const isMeant = runtime !== undefined && opening.member === news().member;
      return isMeant ? passToDaemon(socket, runtime) : turnAway(socket, 'another machine has that address');
    }
    if (opening.kind === 'challenge') return answer(socket, challengeOf(opening.name));
    if (opening.kind === 'stamps') {
      hear(opening.news.services);
      hearSites?.(opening.news);
      return answer(socket, news());
    }
    // The sender may know of a move before this router does.
    hear([opening.to]);
    const { service } = opening.to;
    if (opening.kind === 'stream') {
      const route = routeOf(service);
      if (route?.contract?.protocol === 'tcp') route.acceptStream(socket, opening);
      else socket.destroy();
      return;
    }
    const host: ConnectionHost = {
      dispatch(client, head) {
        const route = routeOf(service);
        const website = route?.contract?.protocol === 'http' ? route.website(opening.website ?? FIRST_WEBSITE) : null;
        if (website) website.accept(client, head);
        else refuse(client, 'request-without-home');
      },
      isProxy: () => true,
      dateLine: () => this.#connections.dateLine(),
      faulted: this.#faulted,
    };
    this.#connections.add(socket, new ClientConnection(socket, host, { passes: opening.passes, peer: AS_TOLD }));
    socket.resume();
  }
}

function answer(socket: Socket, message: unknown): void {
  socket.resume().write(lineOf(message));
  socket.destroySoon();
}
