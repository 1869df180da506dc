import type { Socket } from 'node:net';
import type { AnswerHead } from '../http/answer-head.ts';
import type { Proxies } from '../http/peer.ts';
import type { RequestHead } from '../http/request-head.ts';
import type { PageName } from '../model/route-settings.ts';

// Interfaces for the client side and the backend side of an exchange, independent of the HTTP version. A body travels
// as pieces of content, without framing. `trailers` is `null` while more pieces follow. With the last piece it is the
// trailer lines, usually an empty string. A head is written together with the first piece, so a piece, even an empty
// one, always follows it at once.

/** A connection that continues in another protocol, and the bytes already read from it. */
export interface Detached {
  readonly socket: Socket;
  readonly early: Buffer;
}

/** The client's side of an exchange. After the response's last piece, it belongs to the next request. */
export interface ClientSide {
  /** The client has closed its side after this request. It has either left or is waiting for the response. */
  readonly halfClosed: boolean;
  /** The request is a gRPC call. */
  readonly isCall?: boolean;
  /** How many times routers have forwarded the request. Absent means never. */
  readonly passes?: number;
  /** The fields of the request, if it could be read. */
  readonly requestLines?: string | undefined;
  /** The page that this client gets in place of the router's own JSON, if any. */
  pageFor?(name: PageName): Buffer | undefined;
  listen(events: ClientEvents): void;
  /** No body data is delivered until this is called. */
  resume(): void;
  pause(): void;
  /** An interim answer (1xx). */
  inform(head: AnswerHead): void;
  /** `unwanted`: the rest of the request's body is not worth reading to keep the connection. */
  answer(head: AnswerHead, rest?: 'unwanted'): void;
  /** Returns false if the source should wait for `clientDrained`. */
  write(piece: Buffer, trailers: string | null): boolean;
  /** Ends the response so that the client can see that it is incomplete. */
  abort(): void;
  /** Sends a 101 and detaches the connection. HTTP/2 has no upgrades. */
  upgrade?(head: AnswerHead): Detached;
}

export interface ClientEvents {
  requestBody(piece: Buffer, trailers: string | null): void;
  requestMalformed(): void;
  clientDrained(): void;
  clientHalfClosed(): void;
  clientGone(): void;
  /** Reports an exception in the router's own event handling. */
  faulted(error: unknown): void;
}

/** One request towards a member. After the answer's last piece, a failure or `abort` it must not be used. */
export interface Backend {
  /** Returns false if the source should wait for `backendDrained`. */
  write(piece: Buffer, trailers: string | null): boolean;
  /** Tells the service, which has the whole request, that the client has closed its side. HTTP/2 cannot. */
  halfClose?(): void;
  pause(): void;
  resume(): void;
  abort(): void;
}

/**
 * `unreachable`: no connection was made. `unprocessed`: the service reports that it did not start (RFC 9113, 8.7).
 * `stale`: a reused connection closed without sending a byte. `malformed`: the response is invalid. `lost`: any other
 * failure.
 */
export type BackendFailure = 'unreachable' | 'unprocessed' | 'stale' | 'malformed' | 'lost';

export interface BackendEvents {
  informed(head: AnswerHead): void;
  answered(head: AnswerHead): void;
  answerBody(piece: Buffer, trailers: string | null): void;
  upgraded(head: AnswerHead, backend: Detached): void;
  backendDrained(): void;
  /** `because` is a code for the log, and never contains message data. */
  backendFailed(failure: BackendFailure, because: string): void;
  faulted(error: unknown): void;
}

/** The connections to one member. */
export interface Pool {
  /** The head goes out with the first `write`. `fresh`: not on a connection that may have gone stale. */
  send(head: RequestHead, events: BackendEvents, fresh: boolean): Backend;
  /** Idle connections close now, and busy ones when their requests finish. */
  retire(): void;
}

export interface Connection {
  /** Called every second to enforce timeouts, instead of a timer for each request. */
  sweep(nowMs: number): void;
  /** Accepts no request after the current or next one. With `now`, an idle connection closes at once. */
  close(idle: 'now' | 'after-answer'): void;
}

/** What a client's connection needs of its listener. */
export interface ConnectionHost extends Proxies {
  dispatch(client: ClientSide, head: RequestHead): void;
  /** The `Date` line for a response that has none (RFC 9110, 6.6.1). */
  dateLine(): string;
  /** Reports an exception in the router's own code, outside any request. */
  faulted(error: unknown): void;
}
