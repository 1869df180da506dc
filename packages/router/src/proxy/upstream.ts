import type { Socket } from 'node:net';
import type { RouteMember } from '@idunn/authority';
import type { RequestHead } from '../http/request-head.ts';
import type { Absence } from './backend-address.ts';
import type { SocketEnd } from './proxy-protocol.ts';
import type { Backend, BackendEvents } from './sides.ts';

/** What is open towards an upstream and can be closed at the end of its drain. */
export interface Open {
  /** Its place in its member's list, which only the member writes. */
  index: number;
  /** `null` for a stream, which does not end by itself and whose client connects again. */
  readonly sentAtMs: number | null;
  /** The drain is about to end: what lives on beyond one answer is told. */
  notice(): void;
  cut(): void;
  /** The other router has fallen silent: what still waits for its first word ends. */
  silenced(): void;
}

/** The two ends of a client's connection, on the machine that it reached. */
export interface StreamEnds {
  readonly client: SocketEnd;
  readonly local: SocketEnd;
}

/** Where a request or a stream is sent: to a member, or to the router of the service's home. */
export interface Upstream {
  /** `null`: another router. */
  readonly identity: RouteMember | null;
  /** Why it gets no requests; `null` while it does. */
  readonly absence: Absence | null;
  send(head: RequestHead, events: BackendEvents, fresh: boolean): Backend;
  /** A connection under way, which calls `reached` or has an error. */
  stream(ends: StreamEnds, reached: () => void): Socket;
  begin(open: Open): void;
  end(open: Open): void;
}
