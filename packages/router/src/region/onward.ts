import type { Socket } from 'node:net';
import { FIRST_WEBSITE } from '@idunn/config/model/websites';
import type { RequestHead } from '../http/request-head.ts';
import { Http1Pool } from '../http1/pool.ts';
import type { Absence } from '../proxy/backend-address.ts';
import type { LiveRoute } from '../proxy/route.ts';
import type { Backend, BackendEvents } from '../proxy/sides.ts';
import { connectFailure } from '../proxy/socket.ts';
import type { Open, StreamEnds, Upstream } from '../proxy/upstream.ts';
import type { PeerRouter } from './peer-router.ts';
import type { Whereabouts } from './schema.ts';

const MOVED: Absence = { kind: 'ended', because: 'the service has another home' };
const SILENT: Absence = { kind: 'not-listening', because: 'its router does not answer' };

/** Forwards to one home of a service. `passes` is how many times a request will have been forwarded when it arrives. */
export class Onward implements Upstream {
  readonly identity = null;
  readonly #peer: PeerRouter;
  readonly #passed: { readonly to: Whereabouts; readonly passes: number };
  readonly #route: LiveRoute;
  /** By website, because a connection's opening names one. */
  readonly #pools = new Map<string, Http1Pool>();
  #retired = false;

  constructor(peer: PeerRouter, to: Whereabouts, passes: number, route: LiveRoute) {
    this.#peer = peer;
    this.#passed = { to, passes };
    this.#route = route;
  }

  get absence(): Absence | null {
    if (this.#retired) return MOVED;
    return this.#peer.silence === null ? null : SILENT;
  }

  send(head: RequestHead, events: BackendEvents, fresh: boolean, website: string = FIRST_WEBSITE): Backend {
    return (this.#pools.get(website) ?? this.#openPool(website)).send(head, events, fresh);
  }

  /**
   * The home sends one byte once the stream has reached a member, so that a refusal at the home is also a refusal here.
   */
  stream(ends: StreamEnds, reached: () => void): Socket {
    const socket = this.#peer.dial({ kind: 'stream', ...this.#passed, ...ends });
    const refused = (): void => void socket.destroy(connectFailure('ECONNREFUSED', 'the home refused the stream'));
    return socket.once('end', refused).once('data', (bytes: Buffer) => {
      socket.pause().off('end', refused);
      if (bytes.length > 1) socket.unshift(bytes.subarray(1));
      reached();
    });
  }

  begin(open: Open): void {
    this.#peer.open.add(open);
  }

  end(open: Open): void {
    this.#peer.open.delete(open);
  }

  /** Open requests continue: the old home answers or forwards them. */
  retire(): void {
    this.#retired = true;
    for (const pool of this.#pools.values()) pool.retire();
  }

  #openPool(website: string): Http1Pool {
    const opening = { kind: 'requests', ...this.#passed, ...(website !== FIRST_WEBSITE && { website }) } as const;
    const dial = (): Socket => this.#peer.dial(opening);
    const pool = new Http1Pool(dial, this.#route.timers, (error) => this.#route.faulted(error));
    this.#pools.set(website, pool);
    return pool;
  }
}
