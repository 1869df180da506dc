import { createServer, type Server } from 'node:net';
import type { SecureContext, TLSSocket, TlsOptions, Server as TlsServer } from 'node:tls';
import type { ListenAddress } from '@idunn/config';
import { type Outcome, ok, refusal, refused } from '@idunn/kernel';
import { listeningOn } from '@idunn/kernel/ownership';
import { LIMITS } from '../limits.ts';
import { type Log, whereOf } from '../log.ts';
import { excludes, nameOf, placesOf, type RouteAddress } from '../model/place.ts';
import type { Inheritance } from '../succession/inheritance.ts';
import { ACME_PROTOCOL, type Challenges } from '../tls/acme.ts';
import type { Certificates } from '../tls/certificates.ts';
import type { Pair } from '../tls/pair.ts';
import { wildcardOver } from '../tls/wildcards.ts';
import { HttpListener, type ListenerSurroundings } from './http-listener.ts';
import { Names } from './names.ts';
import type { LiveRoute } from './route.ts';
import type { RouteSurroundings } from './route-surroundings.ts';
import { StreamListener } from './stream-listener.ts';

interface Bound {
  readonly place: RouteAddress;
  readonly names: Names;
  readonly listener: HttpListener | StreamListener;
  /** Resolves with the listen error, or with `null` once it listens. */
  readonly listening: Promise<string | null>;
}

const RETRY_MS = 1_000;

/**
 * The listening sockets, one for each address. Name-based routes share one. Binding or closing one socket never affects
 * another (F9, F26).
 */
export class Listeners {
  readonly #bound = new Map<string, Bound>();
  /**
   * Addresses that are blocked only by their route's own sockets, as 127.0.0.1 blocks 0.0.0.0 on the same port. The
   * sockets are swapped once the route is served at the new address.
   */
  readonly #waiting = new Map<string, { readonly place: RouteAddress; readonly route: LiveRoute }>();
  readonly #certificates: Certificates;
  readonly #log: Log;
  readonly #time: Pick<RouteSurroundings, 'clock' | 'timers'>;
  readonly #inheritance: Inheritance;
  readonly #admitRouter: ListenerSurroundings['admitRouter'];

  constructor(
    certificates: Certificates,
    { log, clock, timers }: Pick<RouteSurroundings, 'log' | 'clock' | 'timers'>,
    inheritance: Inheritance,
    admitRouter?: ListenerSurroundings['admitRouter'],
  ) {
    this.#admitRouter = admitRouter;
    this.#certificates = certificates;
    this.#log = log;
    this.#time = { clock, timers };
    this.#inheritance = inheritance;
  }

  /** Listens for the route, unless it already does. Until the route serves there, its requests get 503. */
  async bind(places: readonly RouteAddress[], route: LiveRoute): Promise<Outcome<'bound'>> {
    // Bind all at once: an inherited socket already has clients, which may request any of its names.
    const all = await Promise.all(places.map((place) => this.#bindOne(place, route)));
    return all.find((bound) => !bound.ok) ?? ok('bound');
  }

  async #bindOne(place: RouteAddress, route: LiveRoute): Promise<Outcome<'bound'>> {
    const { text, kind } = place;
    const unavailable = (because: string, holder?: string): Outcome<never> => {
      const reason = `Route ${route.name} cannot listen on ${text}: ${because}.`;
      return refused(refusal('route-listener-unavailable', reason, holder === undefined ? {} : { detail: { holder } }));
    };
    const changing = [...this.#waiting.values()].find(
      (one) => one.route !== route && (one.place.text === text || excludes(one.place.address, place.address)),
    );
    if (changing !== undefined)
      return unavailable(`route ${changing.route.name} is changing to ${changing.place.text}`);
    const rivals = this.#rivalsOf(place);
    if (rivals.length > 0 && !this.#bound.has(text)) {
      const shared = rivals.find(({ names }) => names.size > 1 || !names.has(route));
      if (shared !== undefined)
        return unavailable(`another route listens on ${shared.place.text}`, shared.names.onlyTarget);
      this.#waiting.set(text, { place, route });
      const own = [...this.#bound.values()].filter((one) => one.place.address.port === place.address.port);
      const fault = await faultBeside(own.length, place.address);
      if (fault !== null) this.#waiting.delete(text);
      return fault === null ? ok('bound') : unavailable(fault);
    }
    this.#waiting.delete(text);
    const bound = this.#bound.get(text) ?? this.#open(place);
    // A route that is alone on an address may change the protocol. That takes effect once the new contract is served.
    const isAlone = bound.names.size === 1 && bound.names.has(route);
    if (bound.place.kind !== kind && !isAlone) return unavailable(`it is a listener for ${bound.place.kind}`);
    if (!bound.names.has(route) && bound.names.size >= LIMITS.routesPerListener) {
      return unavailable(`${bound.names.size} routes share it, the limit`);
    }
    bound.names.add(route);
    const fault = await bound.listening;
    if (fault !== null) return unavailable(explained(fault));
    this.refresh();
    return ok('bound');
  }

  #rivalsOf({ address }: RouteAddress): readonly Bound[] {
    return [...this.#bound.values()].filter(({ place }) => excludes(place.address, address));
  }

  /**
   * Binds the waiting addresses at which the route is now served. The sockets that blocked them are closed and wait
   * instead.
   */
  #exchange(route: LiveRoute): void {
    const served = placesOf(route.contract);
    for (const place of served.filter(({ text }) => this.#waiting.get(text)?.route === route)) {
      const rivals = this.#rivalsOf(place);
      if (rivals.some((rival) => served.some(({ text }) => text === rival.place.text))) continue;
      for (const rival of rivals) {
        this.#bound.delete(rival.place.text);
        this.#waiting.set(rival.place.text, { place: rival.place, route });
        rival.listener.close();
      }
      void this.#bindOrWait(place, route);
    }
  }

  async #bindOrWait(place: RouteAddress, route: LiveRoute): Promise<void> {
    const bound = await this.#bindOne(place, route);
    if (bound.ok) return;
    this.#log.write(bound.refusal.code, { reason: bound.refusal.reason });
    this.#waiting.set(place.text, { place, route });
    this.#time.timers.after(RETRY_MS, () => this.closeAllBut(route, route.contracts.flatMap(placesOf)));
  }

  #open(place: RouteAddress): Bound {
    const { text } = place;
    const { names, listener } = this.#make(place);
    const { server } = listener;
    const listening = listen(server, place, this.#inheritance).then((fault) => {
      if (fault !== null) {
        if (this.#bound.get(text) === bound) this.#bound.delete(text);
        return fault;
      }
      this.#watch(server, text);
      return null;
    });
    const bound: Bound = { place, names, listener, listening };
    this.#bound.set(text, bound);
    return bound;
  }

  /** An error on one accepted connection affects only that connection. */
  #watch(server: Server, text: string): void {
    server.on('error', (error) => this.#log.write('listener-fault', { address: text, error: error.message }));
    server.on('drop', () => this.#log.write('connection-dropped', { address: text, because: 'limit' }));
  }

  /**
   * Switches each of these addresses to its new protocol, if it differs. The socket stays open, so no client is refused
   * meanwhile. Existing connections close after their pending responses.
   */
  turn(places: readonly RouteAddress[]): void {
    for (const place of places) {
      const bound = this.#bound.get(place.text);
      if (bound === undefined || bound.place.kind === place.kind) continue;
      const { listener } = this.#make(place, bound.names);
      listener.server.listen(bound.listener.server, LIMITS.listenBacklog);
      this.#watch(listener.server, place.text);
      this.#bound.set(place.text, { place, names: bound.names, listener, listening: Promise.resolve(null) });
      bound.listener.leave();
    }
    this.refresh();
  }

  /** Call this when a served route or a certificate has changed. */
  refresh(): void {
    for (const { names, place, listener } of this.#bound.values()) {
      names.changed();
      if (place.kind !== 'https' && place.kind !== 'tls') continue;
      // The default certificate, for clients that send no host name.
      const credentials = this.#pairFor(names, '')?.credentials;
      if (credentials !== undefined) (listener.server as TlsServer).setSecureContext(credentials);
    }
  }

  /** Removes the route from all its listeners except those on `kept`. A listener closes when its last route leaves. */
  closeAllBut(route: LiveRoute, kept: readonly RouteAddress[]): void {
    const texts = new Set(kept.map(({ text }) => text));
    this.#exchange(route);
    for (const [text, one] of this.#waiting) if (one.route === route && !texts.has(text)) this.#waiting.delete(text);
    for (const [text, { names, listener }] of this.#bound) {
      if (texts.has(text) || !names.has(route)) continue;
      names.delete(route);
      if (names.size > 0) continue;
      this.#bound.delete(text);
      listener.close();
    }
    this.refresh();
  }

  /** The socket that listens on an address. */
  socketOf(address: string): Server | null {
    const server = this.#bound.get(address)?.listener.server;
    return server?.listening === true ? server : null;
  }

  /**
   * Stops listening everywhere, and resolves when all connections have closed. `cut` is called at the deadline to force
   * that. `other` waits for a listener owned elsewhere, which `cut` also closes. Idle connections close at once, or
   * `after-answers` if a successor is already listening.
   */
  async close(
    idle: 'at-once' | 'after-answers',
    elapse: (fire: () => void) => () => void,
    cut: () => void,
    other?: Promise<void>,
  ): Promise<void> {
    const listeners = [...this.#bound.values()].map(({ listener }) => listener);
    const end = (listener: Bound['listener']): Promise<void> =>
      new Promise((resolve) => (idle === 'at-once' ? listener.close(resolve) : listener.closeAfterAnswers(resolve)));
    const ended = Promise.all([...listeners.map(end), other]);
    const withdraw = elapse(() => {
      cut();
      for (const listener of listeners) listener.cut();
    });
    await ended;
    withdraw();
  }

  #make(place: RouteAddress, names: Names = new Names(place.text)): Pick<Bound, 'names' | 'listener'> {
    // The connection has no route yet, so report the fault on a route that is served at this address.
    const faulted = (error: unknown): void => {
      if (names.first === undefined) this.#log.write('exchange-fault', { address: place.text, error: whereOf(error) });
      else names.first.faulted(error);
    };
    const { challenges } = this.#certificates;
    const surroundings = { ...this.#time, faulted, challenges, admitRouter: this.#admitRouter };
    switch (place.kind) {
      case 'http':
      case 'redirect':
        return { names, listener: new HttpListener(place.kind, names, null, surroundings) };
      case 'https': {
        const tls = withChallenges({ ...this.#tls(names), ALPNCallback: chooseProtocol(names) }, challenges);
        const isCertified = (tlsName: string, name: string) =>
          this.#pairFor(names, tlsName)?.names.includes(wildcardOver(name)) === true;
        return { names, listener: new HttpListener('https', names, tls, { ...surroundings, isCertified }) };
      }
      case 'tcp':
        return { names, listener: new StreamListener(names, null) };
      case 'tls':
        return { names, listener: new StreamListener(names, this.#tls(names)) };
    }
  }

  #tls(names: Names): TlsOptions {
    return {
      minVersion: 'TLSv1.2',
      handshakeTimeout: LIMITS.handshakeMs,
      SNICallback: (name, answer) => {
        const pair = this.#pairFor(names, nameOf(name));
        if (pair === null) answer(new Error('no certificate is served'));
        else answer(null, pair.context);
      },
    };
  }

  /** An unknown name gets the first certificate, and its request then gets 421. */
  #pairFor(names: Names, name: string): Pair | null {
    const address = (names.find(name) ?? names.first)?.address;
    return address ? this.#certificates.pairFor(address, name) : null;
  }
}

/** Presents a pending challenge's certificate to a client that offers only the TLS-ALPN-01 protocol. */
function withChallenges(tls: TlsOptions, challenges: Challenges): TlsOptions {
  // In TLS 1.3 the protocol is chosen before the certificate, in TLS 1.2 after it.
  const chosen = new WeakMap<TLSSocket, Promise<SecureContext | null>>();
  return {
    ...tls,
    ALPNCallback(this: TLSSocket, offer) {
      const isChallenge = offer.protocols.length === 1 && offer.protocols[0] === ACME_PROTOCOL;
      const context = isChallenge ? challenges.contextFor(nameOf(offer.servername || '')) : null;
      if (context === null) return tls.ALPNCallback?.(offer);
      chosen.set(this, Promise.resolve(context));
      // A certificate fetched from another machine arrives too late for TLS 1.2.
      if (!(context instanceof Promise)) this.setKeyCert(context);
      return ACME_PROTOCOL;
    },
    SNICallback(this: TLSSocket, name, answer) {
      const awaited = chosen.get(this);
      if (awaited === undefined) return tls.SNICallback?.(name, answer);
      void awaited.then((context) => (context === null ? answer(new Error('no challenge')) : answer(null, context)));
    },
  };
}

/** HTTP/2 where the client offers it and the website of its name allows it (RFC 7301, 3.2). */
const chooseProtocol =
  (names: Names): NonNullable<TlsOptions['ALPNCallback']> =>
  ({ servername, protocols }) => {
    // Node passes `false` if the client sends no host name.
    const website = names.find(nameOf(servername || ''));
    const spoken = website?.address?.tls?.http2 === false ? ['http/1.1'] : ['h2', 'http/1.1'];
    return spoken.find((protocol) => protocols.includes(protocol));
  };

/** Resolves with the fault, or `null` once the server listens. */
export async function listen(
  server: Server,
  { address, text }: Pick<RouteAddress, 'address' | 'text'>,
  inheritance: Inheritance,
): Promise<string | null> {
  const inherited = await inheritance.take(text, (from) => server.listen(from, LIMITS.listenBacklog));
  return inherited ? null : bindTo(server, address);
}

const explained = (fault: string): string =>
  fault === 'EADDRNOTAVAIL' ? `it is no address of this machine (${fault}); every machine has 0.0.0.0` : fault;

/** Returns the error that binding this address would give even without the router's `own` sockets on its port. */
async function faultBeside(own: number, { host, port }: ListenAddress): Promise<string | null> {
  if ((await listeningOn(port)).length > own) return 'EADDRINUSE';
  const trial = createServer();
  const fault = await bindTo(trial, { host, port: 0 });
  trial.close();
  return fault === null ? null : explained(fault);
}

function bindTo(server: Server, { host, port }: ListenAddress): Promise<string | null> {
  return new Promise((resolve) => {
    const failed = (error: NodeJS.ErrnoException): void => resolve(error.code ?? error.message);
    server.once('error', failed);
    server.listen({ host, port, backlog: LIMITS.listenBacklog, exclusive: true }, () => {
      server.off('error', failed);
      resolve(null);
    });
  });
}
