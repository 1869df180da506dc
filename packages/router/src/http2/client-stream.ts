import type { IncomingHttpHeaders, ServerHttp2Stream } from 'node:http2';
import type { AnswerHead } from '../http/answer-head.ts';
import { isGrpc } from '../http/grpc.ts';
import { NO_BYTES } from '../http/input.ts';
import type { Peer } from '../http/peer.ts';
import { readRequestHead } from '../http/request-head.ts';
import { LIMITS } from '../limits.ts';
import { type FaultBarrier, faultBarrier } from '../proxy/fault-barrier.ts';
import { refuse } from '../proxy/own-answer.ts';
import type { ClientEvents, ClientSide, ConnectionHost } from '../proxy/sides.ts';
import { ignore } from '../proxy/socket.ts';
import { headersOf, requestTextOf, responseOf } from './headers.ts';
import { readBody, resetStream, writeBody } from './stream-body.ts';

/** A stream's callbacks to its session. */
export interface StreamOwner {
  /** The head of a response goes out. */
  answering(): void;
  closed(stream: ClientStream): void;
}

/** One request of a client in HTTP/2. */
export class ClientStream implements ClientSide {
  readonly halfClosed = false;
  isCall = false;
  requestLines = '';
  readonly #stream: ServerHttp2Stream;
  readonly #host: ConnectionHost;
  readonly #owner: StreamOwner;
  readonly #barrier: FaultBarrier = faultBarrier((error) => this.#faulted(error));
  #events: ClientEvents | null = null;
  #bodyPending = false;
  #restUnwanted = false;
  #unsent: AnswerHead | null = null;
  #needsTimeout = false;

  constructor(stream: ServerHttp2Stream, host: ConnectionHost, owner: StreamOwner) {
    this.#owner = owner;
    this.#stream = stream;
    this.#host = host;
    const gone = this.#barrier(() => this.#gone());
    const closed = (): void => {
      owner.closed(this);
      gone();
    };
    stream.on('error', ignore).on('aborted', gone).on('close', closed);
  }

  begin(headers: IncomingHttpHeaders, raw: readonly string[], peer: Peer): void {
    this.#barrier(() => {
      const stream = this.#stream;
      if (!this.#isOpen) return this.abort();
      this.isCall = isGrpc(headers['content-type']);
      const text = requestTextOf(headers, raw, !stream.endAfterHeaders && headers['content-length'] === undefined);
      const head = text.length > LIMITS.clientHeaderBytes ? 'request-header-too-large' : readRequestHead(text, peer);
      if (typeof head === 'string') return refuse(this, head);
      this.requestLines = head.lines;
      this.#bodyPending = head.hasBody;
      if (head.hasBody) {
        readBody(stream.pause(), head.framing, this.#barrier, {
          piece: (piece, trailers) => {
            this.#bodyPending = trailers === null;
            this.#events?.requestBody(piece, trailers);
          },
          broken: () => this.#events?.requestMalformed(),
        });
      }
      this.#host.dispatch(this, head);
    })();
  }

  listen(events: ClientEvents): void {
    this.#events = events;
  }

  resume(): void {
    if (!this.#bodyPending) return;
    this.#stream.resume();
    this.#events?.requestBody(NO_BYTES, null);
  }

  pause(): void {
    this.#stream.pause();
  }

  inform({ status, lines }: AnswerHead): void {
    // Headers have no flow control, so their number is limited.
    if (!this.#isOpen || (this.#stream.sentInfoHeaders?.length ?? 0) >= LIMITS.http2InterimAnswers) return;
    this.#stream.additionalHeaders({ ...headersOf(lines), ':status': status });
  }

  answer(head: AnswerHead, rest?: 'unwanted'): void {
    this.#restUnwanted = rest === 'unwanted';
    this.#unsent = head;
  }

  write(piece: Buffer, trailers: string | null): boolean {
    if (trailers !== null) this.#events = null;
    if (!this.#isOpen) return true;
    const inOneWrite = piece.length > 0 && trailers !== null && typeof this.#unsent?.framing === 'number';
    if (this.#unsent !== null) {
      if (trailers === null)
        this.#stream.on(
          'drain',
          this.#barrier(() => this.#events?.clientDrained()),
        );
      this.#respond(this.#unsent, piece.length === 0 && trailers === '');
    }
    const takesMore = writeBody(this.#stream, piece, trailers, this.#barrier);
    if (trailers !== null) this.#answered(inOneWrite);
    return takesMore;
  }

  abort(): void {
    this.#events = null;
    resetStream(this.#stream);
  }

  /**
   * Sets a timeout on a stream that outlives its response. Most streams close before the next periodic check, and never
   * need a timer.
   */
  sweep(): void {
    if (!this.#needsTimeout) return;
    this.#needsTimeout = false;
    const giveUp = this.#barrier(() => this.abort());
    this.#stream.setTimeout(this.#bodyPending ? LIMITS.clientIdleMs : LIMITS.clientFlushMs, giveUp);
  }

  get #isOpen(): boolean {
    return !this.#stream.closed && !this.#stream.destroyed;
  }

  /** Sends a response without a body as one frame, because gRPC reads the status of a failed call only from there. */
  #respond(head: AnswerHead, endStream: boolean): void {
    this.#unsent = null;
    this.#owner.answering();
    const waitForTrailers = !endStream && typeof head.framing !== 'number';
    this.#stream.respond(responseOf(head), { endStream, waitForTrailers });
  }

  /**
   * Reads and drops the rest of the body, or asks the client to stop sending once it has the response (RFC 9113, 8.1).
   */
  #answered(inOneWrite: boolean): void {
    const stream = this.#stream;
    this.#needsTimeout = true;
    // Leave a stream without a request body unread: Node finishes it by itself. Reading it would make Node build an
    // error with a stack trace when the stream closes.
    if (inOneWrite && stream.endAfterHeaders && stream.readableFlowing === null) return;
    stream.resume();
    if (this.#bodyPending && this.#restUnwanted) stream.close();
  }

  #gone(): void {
    this.#events?.clientGone();
    this.#events = null;
    // Discard the remaining input, because Node keeps a closed stream until all of it has been read.
    if (!this.#stream.destroyed) this.#stream.resume();
  }

  #faulted(error: unknown): void {
    if (this.#events !== null) return this.#events.faulted(error);
    this.abort();
    this.#host.faulted(error);
  }
}
