import type { Socket } from 'node:net';
import type { RouteMember } from '@idunn/authority';
import type { RequestHead } from '../http/request-head.ts';
import type { Absence } from './backend-address.ts';
import type { SocketEnd } from './proxy-protocol.ts';
import type { SentRequest } from './quiescence.ts';
import type { Backend, BackendEvents } from './sides.ts';

/** A request or stream that is open to an upstream, and can be closed when the upstream's drain ends. */
export interface Open {
  /** The position in the member's list of open requests. Only the member writes it. */
  index: number;
  /** `null` for a stream, which does not end by itself and whose client connects again. */
  readonly request: SentRequest | null;
  /** Warns long-lived streams that the drain is about to end. */
  notice(): void;
  /**
   * Called when the member is about to stop. The request leaves that member if the next member can answer it instead.
   */
  recall?(): void;
  cut(): void;
  /**
   * Called when the other router goes silent. The request or stream fails if it is still waiting for the first reply.
   */
  silenced(): void;
}

/** The two ends of a client's connection, on the machine that it reached. */
export interface StreamEnds {
  readonly client: SocketEnd;
  readonly local: SocketEnd;
}

/** Where a request or a stream is sent: to a member, or to the router of the service's home. */
export interface Upstream {
  /** The member, or `null` if this upstream is another router. */
  readonly identity: RouteMember | null;
  /** Why this upstream gets no requests. `null` if it gets them. */
  readonly absence: Absence | null;
  /** `website` names the request's website to another router. A member has only one. */
  send(head: RequestHead, events: BackendEvents, fresh: boolean, website?: string): Backend;
  /** Starts a connection, which either calls `reached` or emits an error. */
  stream(ends: StreamEnds, reached: () => void): Socket;
  begin(open: Open): void;
  end(open: Open): void;
}
