import type { Socket } from 'node:net';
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
  readonly #pool: Http1Pool;
  #retired = false;

  constructor(peer: PeerRouter, to: Whereabouts, passes: number, route: LiveRoute) {
    this.#peer = peer;
    this.#passed = { to, passes };
    const dial = (): Socket => peer.dial({ kind: 'requests', to, passes });
    this.#pool = new Http1Pool(dial, route.timers, (error) => route.faulted(error));
  }

  get absence(): Absence | null {
    if (this.#retired) return MOVED;
    return this.#peer.silence === null ? null : SILENT;
  }

  send(head: RequestHead, events: BackendEvents, fresh: boolean): Backend {
    return this.#pool.send(head, events, fresh);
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
    this.#pool.retire();
  }
}
