import type { Socket } from 'node:net';
import type { RouteMember } from '@idunn/authority';
import type { Code } from '@idunn/kernel';
import { LIMITS } from '../limits.ts';
import { type FaultBarrier, faultBarrier } from './fault-barrier.ts';
import type { Placement } from './placement.ts';
import { proxyHeader } from './proxy-protocol.ts';
import type { ServingRoute } from './serving-route.ts';
import { reset } from './socket.ts';
import { Tunnel } from './tunnel.ts';
import type { Open, StreamEnds, Upstream } from './upstream.ts';
import { Waiter } from './waiter.ts';

/** A stream that another router forwards. */
export type PassedStream = StreamEnds & { readonly passes: number };

/** Tells the forwarding router that the stream has reached a member. */
const REACHED = Buffer.from('\n');

/** The HTTP status under which a rollout counts an established TCP connection. It is the status of an upgrade. */
const CONNECTED = 101;

/** One connection on a TCP route. It is bound to one member once it is connected, and to none before. */
export class Stream implements Open {
  readonly #route: ServingRoute;
  readonly #client: Socket;
  readonly #ends: StreamEnds;
  readonly #passes: number;
  readonly #proxyProtocol: boolean;
  readonly #barrier: FaultBarrier = faultBarrier((error) => this.#faulted(error));
  readonly #reached = new Set<(member: RouteMember | null) => void>();
  #member: Upstream | null = null;
  #backend: Socket | null = null;
  #tunnel: Tunnel | null = null;
  readonly #waiter: Waiter;
  readonly #placement: Placement | null;
  /** The client's address, or `null` if this may be Idunn's own observation. */
  readonly #from: string | null;
  /** Set while a client that is not allowed may still turn out to be Idunn's own observation. */
  #withdrawRefusal: (() => void) | null = null;
  #over = false;
  index = 0;
  readonly request = null;

  /** `mayBeOwn`: this may be Idunn's own observation, to which no share applies. */
  constructor(route: ServingRoute, client: Socket, proxyProtocol: boolean, mayBeOwn: boolean, passed?: PassedStream) {
    this.#route = route;
    this.#client = client;
    const { remoteAddress, remotePort, localAddress, localPort } = client;
    this.#ends = {
      client: passed?.client ?? { address: remoteAddress ?? '0.0.0.0', port: remotePort ?? 0 },
      local: passed?.local ?? { address: localAddress ?? '0.0.0.0', port: localPort ?? 0 },
    };
    this.#from = mayBeOwn ? null : this.#ends.client.address;
    this.#placement = this.#from === null ? null : route.place(this.#from);
    this.#waiter = new Waiter(route, this.#barrier, this.#placement, route.counts);
    this.#passes = passed?.passes ?? 0;
    this.#proxyProtocol = proxyProtocol;
    client.on('error', () => undefined); // `close` follows.
    client.once(
      'close',
      this.#barrier(() => {
        this.#waiter.abandon();
        this.#end();
      }),
    );
  }

  /** The client's own end of the connection. */
  get peer(): string {
    return peerText(this.#client.remoteAddress, this.#client.remotePort);
  }

  /** Calls `tell` once with the member that the stream reached, or with `null` if the stream closed first. */
  onReached(tell: (member: RouteMember | null) => void): void {
    if (this.#tunnel !== null || this.#over) tell(this.#member?.identity ?? null);
    else this.#reached.add(tell);
    if (this.#waiter.awaits !== 'connection' && this.#withdrawRefusal === null) return;
    this.#withdrawRefusal?.();
    this.#withdrawRefusal = null;
    this.#waiter.leave();
    this.begin();
  }

  begin(): void {
    this.#barrier(() => this.#dispatch())();
  }

  /** Begins only if this is Idunn's own observation, which may be recognized a moment after it was accepted. */
  beginIfOwn(): void {
    if (this.#reached.size > 0) return this.begin();
    this.#withdrawRefusal = this.#route.timers.after(LIMITS.observeStreamMs, () => reset(this.#client));
  }

  /** Idunn's own observation bypasses the connection limit, because a busy service must be deployable. */
  #dispatch(): void {
    const { holding, saturated, vacant } = this.#route;
    if (!holding && (this.#reached.size > 0 || (this.#placement?.choose() ?? !(saturated || vacant)))) {
      return this.#forward();
    }
    this.#waiter.queue(
      LIMITS.heldStreamBytes,
      () => this.#dispatch(),
      (code) => this.#refuse(code),
    );
  }

  /** Connects to the member whose turn it is. */
  #forward(): void {
    const member = this.#placement?.candidate ?? this.#route.pick(this.#passes, this.#from);
    if (typeof member === 'string') return this.#refuse(member);
    const unreachable = this.#barrier(({ code }: NodeJS.ErrnoException) => this.#unreachable(member, code));
    const join = (): void => {
      backend.off('error', unreachable);
      this.#join(backend);
    };
    const backend = member.stream(this.#ends, this.#barrier(join)).once('error', unreachable);
    this.#member = member;
    this.#backend = backend;
    member.begin(this);
  }

  silenced(): void {
    if (this.#tunnel === null) this.#barrier(() => this.#refuse('request-home-unreachable'))();
  }

  notice(): void {
    this.#barrier(() => this.#tunnel?.notice())();
  }

  cut(): void {
    this.#barrier(() => (this.#tunnel === null ? this.#refuse('request-cut-at-drain') : this.#tunnel.cut()))();
  }

  #join(backend: Socket): void {
    const { client, local } = this.#ends;
    if (this.#proxyProtocol && this.#member?.identity !== null) backend.write(proxyHeader(client, local));
    if (this.#passes > 0) this.#client.write(REACHED);
    backend.setKeepAlive(true, LIMITS.keepAliveProbeMs);
    const { idleMs } = this.#route;
    this.#tunnel = new Tunnel({
      client: this.#client,
      backend,
      speaks: 'anything',
      idleMs,
      ended: this.#barrier(() => this.#end()),
      faulted: (error) => this.#route.faulted(error),
    });
    this.#placement?.answered(CONNECTED);
    this.#tell(this.#member?.identity ?? null);
  }

  /** Nothing was sent, so the stream may go to the next member. */
  #unreachable(member: Upstream, errorCode: string | undefined): void {
    member.end(this);
    this.#member = null;
    this.#backend = null;
    if (this.#over) return;
    const crosses = this.#placement?.mayCross(member, 'unreachable') === true;
    if (crosses) this.#placement.cross();
    if (crosses || member.absence !== null || this.#waiter.mayConnectAgain(errorCode)) return this.#dispatch();
    this.#route.log.write('backend-unreachable', { route: this.#route.name });
    if (!this.#route.switchPending || this.#waiter.leftMs === 0) return this.#refuse('backend-unreachable');
    const entered = this.#waiter.enter({
      awaits: 'switch',
      bytes: LIMITS.heldStreamBytes,
      go: () => this.#dispatch(),
      expired: () => this.#refuse('request-hold-expired'),
    });
    if (entered === 'full') this.#refuse('request-hold-full');
  }

  /** A raw stream cannot carry a refusal, so the connection is reset and the reason is logged. */
  #refuse(code: Code): void {
    this.#route.counts.failed();
    this.#placement?.refused('failed');
    this.#route.log.write('stream-refused', { route: this.#route.name, code });
    reset(this.#client);
    this.#end();
  }

  /** Reports an internal fault and closes this stream, whatever its state. */
  #faulted(error: unknown): void {
    this.#route.faulted(error);
    this.#backend?.destroy();
    this.#client.destroy();
  }

  /** Cleans up once both ends have closed, or if the client closes before it is connected. */
  #end(): void {
    if (this.#tunnel !== null && !(this.#client.destroyed && this.#backend?.destroyed === true)) return;
    this.#over = true;
    this.#withdrawRefusal?.();
    this.#withdrawRefusal = null;
    this.#placement?.closed();
    this.#waiter.leave();
    this.#tell(null);
    this.#backend?.destroy();
    this.#member?.end(this);
    this.#member = null;
  }

  #tell(member: RouteMember | null): void {
    for (const tell of this.#reached) tell(member);
    this.#reached.clear();
  }
}

/** Formats an address and port the same way for IPv4 and IPv6 sockets. */
export const peerText = (address: string | undefined, port: number | undefined): string =>
  `${(address ?? '').replace(/^::ffff:/i, '')} ${port ?? 0}`;

/** Tracks accepted streams, so that the router can find its own connection among them. */
export class Streams {
  readonly #awaited = new Map<string, (stream: Stream) => void>();
  /** The streams accepted during a search, because the wanted one may arrive before its address is known. */
  #recent: Map<string, Stream> | null = null;
  #lookers = 0;
  readonly #count: () => void;

  /**
   * `count` is called once for each stream that is not the router's own. During a search, the calls wait until it ends.
   */
  constructor(count: () => void) {
    this.#count = count;
  }

  get isLooking(): boolean {
    return this.#lookers > 0;
  }

  enter(stream: Stream): void {
    if (this.#lookers === 0) return this.#count();
    this.#recent?.set(stream.peer, stream);
    this.#awaited.get(stream.peer)?.(stream);
  }

  /** Starts to remember accepted connections. The returned `end` stops that. */
  look(): { await(peer: string, found: (stream: Stream) => void): void; end(): void } {
    this.#lookers++;
    this.#recent ??= new Map();
    let awaited = '';
    let hasEnded = false;
    return {
      await: (peer, found) => {
        awaited = peer;
        const known = this.#recent?.get(peer);
        if (known === undefined) this.#awaited.set(peer, found);
        else found(known);
      },
      end: () => {
        // An observation that has timed out ends again when its held stream closes.
        if (hasEnded) return;
        hasEnded = true;
        this.#awaited.delete(awaited);
        this.#recent?.delete(awaited);
        this.#lookers--;
        if (this.#lookers > 0) return;
        this.#recent?.forEach(() => this.#count());
        this.#recent = null;
      },
    };
  }
}
