import type { ClientHttp2Session, ClientHttp2Stream, IncomingHttpStatusHeader } from 'node:http2';
import { type AnswerHead, isBodiless, readAnswerHead } from '../http/answer-head.ts';
import { isGrpc } from '../http/grpc.ts';
import { NO_BYTES } from '../http/input.ts';
import { statusLine } from '../http/registry.ts';
import type { RequestHead } from '../http/request-head.ts';
import { type FaultBarrier, faultBarrier } from '../proxy/fault-barrier.ts';
import type { Backend, BackendEvents, BackendFailure } from '../proxy/sides.ts';
import { ignore } from '../proxy/socket.ts';
import { headersOf, linesOf } from './headers.ts';
import { onEndStream, readBody, resetStream, writeBody } from './stream-body.ts';

/** RFC 9113, 6.2 and 7. */
const END_STREAM = 0x1;
const REFUSED_STREAM = 0x7;

/** One request to a member that speaks HTTP/2 without TLS, as a gRPC server does. */
export class BackendStream implements Backend {
  readonly stream: ClientHttp2Stream;
  readonly #barrier: FaultBarrier;
  readonly #method: string;
  readonly #session: ClientHttp2Session;
  #events: BackendEvents | null;
  #mayBeStale: boolean;
  /** The whole response has arrived, though it may not be read yet. */
  #arrived = false;

  constructor(session: ClientHttp2Session, head: RequestHead, events: BackendEvents) {
    this.#events = events;
    this.#method = head.method;
    this.#session = session;
    this.#mayBeStale = !session.connecting;
    const barrier = faultBarrier((error) => events.faulted(error));
    this.#barrier = barrier;
    const { host: _, ...fields } = headersOf(head.lines);
    const headers = {
      ...fields,
      ':method': head.method,
      ':path': head.target,
      ...(head.host === '' ? {} : { ':authority': head.host }),
      ...(typeof head.framing === 'number' ? { 'content-length': head.framing } : {}),
      // gRPC servers require this (RFC 9113, 8.2.2).
      te: 'trailers',
    };
    this.stream = session.request(headers, { endStream: !head.hasBody, waitForTrailers: head.framing === 'chunked' });
    const received = barrier((pseudo: IncomingHttpStatusHeader, flags: number, raw: readonly string[] = []) => {
      this.#mayBeStale = false;
      const answer = readAnswerHead(`${statusLine(pseudo[':status'] ?? 0)}${linesOf(raw)}\r\n`);
      if (answer === null) this.#fail('malformed', 'malformed header');
      else if (answer.status < 200) this.#events?.informed(answer);
      else this.#answered(answer, (flags & END_STREAM) !== 0);
    });
    // Once the whole response has arrived, read it without waiting for a slow client, or it would be lost with the
    // connection. This buffers at most one flow-control window.
    onEndStream(this.stream, () => {
      this.#arrived = true;
      if (this.stream.isPaused()) this.stream.resume();
    });
    const drained = barrier(() => this.#events?.backendDrained());
    const lost = barrier(() => this.#lost());
    this.stream.on('headers', received).on('response', received);
    this.stream.on('drain', drained).on('error', ignore).on('close', lost);
  }

  write(piece: Buffer, trailers: string | null): boolean {
    return writeBody(this.stream, piece, trailers, this.#barrier);
  }

  pause(): void {
    if (!this.#arrived) this.stream.pause();
  }

  resume(): void {
    this.stream.resume();
  }

  abort(): void {
    this.#events = null;
    resetStream(this.stream);
  }

  #answered(head: AnswerHead, isWhole: boolean): void {
    // A gRPC call's status is in its trailers, and only a body without a length can forward trailers.
    this.#events?.answered(isGrpc(head.type) ? { ...head, framing: null } : head);
    const framing = isBodiless(this.#method, head.status) ? 0 : head.framing;
    readBody(this.stream, framing, this.#barrier, {
      piece: (piece, trailers) => (trailers === null || this.#arrived ? this.#deliver(piece, trailers) : this.#lost()),
      broken: () => this.#lost(),
    });
    this.#deliver(NO_BYTES, isWhole && (framing ?? 0) === 0 ? '' : null);
  }

  #deliver(piece: Buffer, trailers: string | null): void {
    const events = this.#events;
    if (trailers !== null) {
      this.#events = null;
      if (!this.stream.writableEnded) resetStream(this.stream);
    }
    events?.answerBody(piece, trailers);
  }

  #lost(): void {
    // A stream that is still pending never had a connection, because it gets its id only once there is one.
    if (this.stream.pending) this.#fail('unreachable', 'no connection');
    else if (this.stream.rstCode === REFUSED_STREAM) this.#fail('unprocessed', 'refused stream');
    else
      this.#fail(
        this.#mayBeStale && (this.#session.closed || this.#session.destroyed) ? 'stale' : 'lost',
        `reset ${this.stream.rstCode}`,
      );
  }

  #fail(failure: BackendFailure, because: string): void {
    const events = this.#events;
    if (events === null) return;
    this.abort();
    events.backendFailed(failure, because);
  }
}
