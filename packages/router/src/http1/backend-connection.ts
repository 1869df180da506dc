import type { Socket } from 'node:net';
import { type AnswerHead, isBodiless, readAnswerHead } from '../http/answer-head.ts';
import { BodyReader } from '../http/body-reader.ts';
import { Input, NO_BYTES } from '../http/input.ts';
import { handOver } from '../http/large-pieces.ts';
import { BODILESS } from '../http/registry.ts';
import { type RequestHead, requestText } from '../http/request-head.ts';
import { SMALL_BYTES, Writer } from '../http/writer.ts';
import { LIMITS } from '../limits.ts';
import type { FaultBarrier } from '../proxy/fault-barrier.ts';
import type { Backend, BackendEvents, BackendFailure } from '../proxy/sides.ts';
import { listenTo } from '../proxy/socket.ts';

/** A connection's callbacks to its pool. */
export interface ConnectionOwner {
  /** The connection is free for the next request. */
  freed(connection: BackendConnection): void;
  /** The connection will carry no more requests. */
  removed(connection: BackendConnection): void;
  faulted(error: unknown): void;
}

/** An HTTP/1.1 connection to a member. It carries one request at a time, without pipelining. */
export class BackendConnection implements Backend {
  readonly #socket: Socket;
  readonly #owner: ConnectionOwner;
  readonly #input = new Input();
  readonly #writer: Writer;
  readonly #stopListening: () => void;
  #events: BackendEvents | null = null;
  #method = '';
  #offersUpgrade = false;
  #body: BodyReader | null = null;
  #endsWithConnection = false;
  #sentWhole = false;
  #mayBeStale: boolean;
  /** True once the service has kept this connection open after a response. */
  isKept = false;
  /** False if the connection must close after the current response. */
  reusable = true;
  /** How many of the pool's periodic checks found this connection idle. */
  idleSweeps = 0;

  constructor(socket: Socket, owner: ConnectionOwner, beginsIdle = false) {
    this.#mayBeStale = beginsIdle;
    this.#socket = socket;
    this.#owner = owner;
    this.#writer = new Writer(socket);
    this.#stopListening = listenTo(socket, this.#barrier, {
      data: (bytes) => this.#received(bytes),
      drain: () => this.#events?.backendDrained(),
      end: () => this.#ended(),
      close: () => this.#lost(),
    });
  }

  /**
   * Reports a fault to the exchange that owned the connection when the event arrived, even if it has released it since.
   */
  readonly #barrier: FaultBarrier =
    (act) =>
    (...args) => {
      const events = this.#events;
      try {
        act(...args);
      } catch (error) {
        this.#socket.destroy();
        (events ?? this.#owner).faulted(error);
      }
    };

  /** A reset destroys the socket one tick before the `close` event. */
  get isOpen(): boolean {
    return !this.#socket.destroyed;
  }

  send(head: RequestHead, events: BackendEvents): void {
    this.#events = events;
    this.#method = head.method;
    this.#offersUpgrade = head.upgrade !== null;
    this.#sentWhole = false;
    // Do not reuse the connection after an upgrade offer or an unexpected body. A service that expects no body may read
    // it as the next request (RFC 9110, 9.3.1).
    if (this.#offersUpgrade || (head.hasBody && BODILESS.has(head.method))) this.reusable = false;
    this.#writer.begin(requestText(head, this.reusable), head.framing === 'chunked');
  }

  write(piece: Buffer, trailers: string | null): boolean {
    this.#sentWhole = trailers !== null;
    const socket = this.#socket;
    // A client's large body arrives in several reads at once. Cork the socket to send them together, at the latest when
    // this turn of the event loop ends.
    const fits = socket.writableLength + piece.length <= socket.writableHighWaterMark;
    const gathers = trailers === null && piece.length > SMALL_BYTES && fits;
    if (gathers && socket.writableCorked === 0) {
      socket.cork();
      setImmediate(this.#barrier(() => socket.uncork()));
    }
    const takesMore = this.#writer.write(piece, trailers);
    if (gathers) return true;
    if (socket.writableCorked === 0) return takesMore;
    socket.uncork();
    return socket.writableLength < socket.writableHighWaterMark;
  }

  halfClose(): void {
    this.reusable = false;
    this.#socket.end();
  }

  pause(): void {
    this.#socket.pause();
  }

  resume(): void {
    this.#socket.resume();
  }

  abort(): void {
    this.#events = null;
    this.#socket.destroy();
    this.#owner.removed(this);
  }

  #received(bytes: Buffer): void {
    const events = this.#events;
    // Unsolicited bytes must never become the next response (RFC 9112, 6.3).
    if (events === null) return this.abort();
    this.#mayBeStale = false;
    this.#input.add(bytes);
    while (this.#events === events) {
      if (this.#body !== null) return this.#readBody(this.#body, events, bytes);
      const text = this.#input.takeHead(LIMITS.backendHeaderBytes);
      if (typeof text !== 'string') {
        if (text.because !== 'incomplete') this.#fail('malformed', `${text.because} header`);
        return;
      }
      const head = readAnswerHead(text);
      if (head === null) return this.#fail('malformed', 'malformed header');
      if (head.status >= 200) this.#begin(head, events);
      else if (head.status === 101) this.#upgrade(head, events);
      else if (head.persistent) events.informed(head);
      // Nothing is valid after a message that closes its connection (RFC 9112, 9.6).
      else this.#fail('malformed', 'interim answer closes');
    }
  }

  #begin(head: AnswerHead, events: BackendEvents): void {
    const framing = isBodiless(this.#method, head.status) ? 0 : head.framing;
    this.#body = new BodyReader(framing);
    this.#endsWithConnection = framing === null;
    if (!head.persistent) this.reusable = false;
    events.answered(head);
  }

  #readBody(body: BodyReader, events: BackendEvents, read: Buffer): void {
    const piece = body.read(this.#input);
    if (piece === null) return this.#fail('malformed', 'malformed chunk');
    if (piece.length > SMALL_BYTES && this.#input.length === 0) handOver(read, piece);
    if (body.trailers !== null) this.#release();
    events.answerBody(piece, body.trailers);
  }

  /** Reuses the connection only if both messages are complete and no extra bytes follow (RFC 9112, 9.3). */
  #release(): void {
    const isClean = this.#sentWhole && this.#input.length === 0 && this.#socket.writableLength === 0;
    if (!this.reusable || !isClean) return this.abort();
    this.#events = null;
    this.#body = null;
    this.#mayBeStale = true;
    this.isKept = true;
    this.#owner.freed(this);
  }

  /** A service may switch protocols only on request, and must name the protocol (RFC 9110, 7.8). */
  #upgrade(head: AnswerHead, events: BackendEvents): void {
    if (!this.#offersUpgrade || head.upgrade === null) return this.#fail('malformed', 'unexpected 101');
    this.#events = null;
    this.#stopListening();
    this.#owner.removed(this);
    events.upgraded(head, { socket: this.#socket, early: this.#input.take() });
  }

  #ended(): void {
    const events = this.#events;
    if (events === null || !this.#endsWithConnection) return this.#lost();
    this.abort();
    events.answerBody(NO_BYTES, '');
  }

  #lost(): void {
    const error: NodeJS.ErrnoException | null = this.#socket.errored;
    const because = error?.code ?? 'closed by the service';
    if (error?.syscall === 'connect') this.#fail('unreachable', because);
    else this.#fail(this.#mayBeStale ? 'stale' : 'lost', because);
  }

  #fail(failure: BackendFailure, because: string): void {
    const events = this.#events;
    this.abort();
    events?.backendFailed(failure, because);
  }
}
