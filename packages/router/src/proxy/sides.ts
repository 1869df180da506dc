import type { Socket } from 'node:net';
import type { AnswerHead } from '../http/answer-head.ts';
import type { Proxies } from '../http/peer.ts';
import type { RequestHead } from '../http/request-head.ts';
import type { PageName } from '../model/route-settings.ts';

// The two sides of an exchange, whichever version of HTTP each speaks. A body travels as pieces of its content, without
// framing. `trailers` is `null` while more is to come, and the trailer lines (mostly none) with the last piece. A head
// is always followed at once by a piece, even an empty one: the two go out together, and the head never waits.

/** A connection that goes on in another protocol, and what was read from it already. */
export interface Detached {
  readonly socket: Socket;
  readonly early: Buffer;
}

/** Where a request came from and its answer goes. After the answer's last piece it belongs to the next request. */
export interface ClientSide {
  /** The client has closed its side after this request: it has gone, or waits for its answer. */
  readonly halfClosed: boolean;
  /** The request is a gRPC call. */
  readonly isCall?: boolean;
  /** How often routers have passed the request on; left out: never. */
  readonly passes?: number;
  /** The page that this client gets in place of the router's own JSON, if any. */
  pageFor?(name: PageName): Buffer | undefined;
  listen(events: ClientEvents): void;
  /** Nothing of a body is delivered before this. */
  resume(): void;
  pause(): void;
  /** An interim answer (1xx). */
  inform(head: AnswerHead): void;
  /** `unwanted`: the rest of the request's body is not worth reading to keep the connection. */
  answer(head: AnswerHead, rest?: 'unwanted'): void;
  /** False when the source is to wait for `clientDrained`. */
  write(piece: Buffer, trailers: string | null): boolean;
  /** Ends the answer so that the client sees that it is not whole. */
  abort(): void;
  /** Sends a 101 and gives the connection away. HTTP/2 has no upgrades. */
  upgrade?(head: AnswerHead): Detached;
}

export interface ClientEvents {
  requestBody(piece: Buffer, trailers: string | null): void;
  requestMalformed(): void;
  clientDrained(): void;
  clientHalfClosed(): void;
  clientGone(): void;
  /** A fault of the router's own, thrown while an event was handled. */
  faulted(error: unknown): void;
}

/** One request towards a member. After the answer's last piece, a failure or `abort` it must not be used. */
export interface Backend {
  /** False when the source is to wait for `backendDrained`. */
  write(piece: Buffer, trailers: string | null): boolean;
  /** Tells the service, which has the whole request, that the client has closed its side. HTTP/2 cannot. */
  halfClose?(): void;
  pause(): void;
  resume(): void;
  abort(): void;
}

/**
 * `unreachable`: no connection was made. `unprocessed`: the service says that it did not begin (RFC 9113, 8.7).
 * `stale`: a connection that was used before ended without a byte. `malformed`: the answer is none. `lost`: any other.
 */
export type BackendFailure = 'unreachable' | 'unprocessed' | 'stale' | 'malformed' | 'lost';

export interface BackendEvents {
  informed(head: AnswerHead): void;
  answered(head: AnswerHead): void;
  answerBody(piece: Buffer, trailers: string | null): void;
  upgraded(head: AnswerHead, backend: Detached): void;
  backendDrained(): void;
  /** `because` is a code for the log, and quotes nothing of a message. */
  backendFailed(failure: BackendFailure, because: string): void;
  faulted(error: unknown): void;
}

/** The connections to one member. */
export interface Pool {
  /** The head goes out with the first `write`. `fresh`: not on a connection that may have gone stale. */
  send(head: RequestHead, events: BackendEvents, fresh: boolean): Backend;
  /** Idle connections end now, busy ones with what they carry. */
  retire(): void;
}

/** A client's connection, as its listener sees it. */
export interface Connection {
  /** Called every second, in place of timers for each request: ends what has taken too long. */
  sweep(nowMs: number): void;
  /** Takes no request after the current or next one. `now`: a connection without one ends at once. */
  close(idle: 'now' | 'after-answer'): void;
}

/** What a client's connection needs of its listener. */
export interface ConnectionHost extends Proxies {
  dispatch(client: ClientSide, head: RequestHead): void;
  /** The field line for an answer that has none (RFC 9110, 6.6.1). */
  dateLine(): string;
  /** A fault of the router's own outside any exchange. */
  faulted(error: unknown): void;
}
