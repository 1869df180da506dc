import type { Socket } from 'node:net';
import { type AnswerHead, isBodiless } from '../http/answer-head.ts';
import { BodyReader } from '../http/body-reader.ts';
import { framingLine } from '../http/grammar.ts';
import { Input, NO_BYTES } from '../http/input.ts';
import { type Forwarding, Peer } from '../http/peer.ts';
import { type RequestHead, readRequestHead } from '../http/request-head.ts';
import { Writer } from '../http/writer.ts';
import { LIMITS } from '../limits.ts';
import { faultBarrier } from '../proxy/fault-barrier.ts';
import { refuse } from '../proxy/own-answer.ts';
import { PhaseClock } from '../proxy/phase-clock.ts';
import type { ClientEvents, ClientSide, Connection, ConnectionHost, Detached } from '../proxy/sides.ts';
import { listenTo, reset } from '../proxy/socket.ts';

const KEEP_ALIVE = `Connection: keep-alive\r\nKeep-Alive: timeout=${LIMITS.clientIdleMs / 1_000}\r\n\r\n`;
const CLOSE = 'Connection: close\r\n\r\n';

/** How long a connection may stay in each phase between two exchanges. */
const PHASE_MS = {
  flushing: LIMITS.clientFlushMs,
  lingering: LIMITS.lingerMs,
  head: LIMITS.clientHeaderMs,
  idle: LIMITS.clientIdleMs,
} as const;

/**
 * A client's HTTP/1 connection. A request starts only after the previous response is complete, because a request may
 * depend on an earlier POST (RFC 9112, 9.3.2). Input that is not needed yet is buffered up to a limit, and then reading
 * pauses.
 */
export class ClientConnection implements ClientSide, Connection {
  readonly passes: number;
  readonly #socket: Socket;
  readonly #host: ConnectionHost;
  readonly #peer: Forwarding;
  readonly #input = new Input();
  readonly #writer: Writer;
  readonly #phaseClock = new PhaseClock();
  readonly #stopListening: () => void;
  #state: 'open' | 'last-request' | 'ended' | 'upgraded' = 'open';
  #advancing = false;
  #request: RequestHead | null = null;
  #events: ClientEvents | null = null;
  /** Set until the request's body has ended, which may be after the response. */
  #body: BodyReader | null = null;
  #bodyWanted = false;
  #awaitsContinue = false;
  #answerBody: 'framed' | 'until-close' | 'none' = 'none';
  #announcedClose = false;

  /** `passed` is set if the peer is another router of the region that forwards requests. */
  constructor(socket: Socket, host: ConnectionHost, passed?: { readonly passes: number; readonly peer: Forwarding }) {
    this.passes = passed?.passes ?? 0;
    this.#socket = socket;
    this.#host = host;
    this.#writer = new Writer(socket);
    const proto = 'encrypted' in socket ? 'https' : 'http';
    this.#peer = passed?.peer ?? new Peer(socket.remoteAddress ?? 'unknown', proto, socket.localPort ?? 0, host);
    this.#stopListening = listenTo(
      socket,
      faultBarrier((error) => this.#faulted(error)),
      {
        data: (bytes) => this.#received(bytes),
        drain: () => (this.#events === null ? this.#advance() : this.#events.clientDrained()),
        end: () => this.#advance(),
        close: () => this.#closed(),
      },
    );
  }

  get halfClosed(): boolean {
    return this.#socket.readableEnded && (this.#input.length === 0 || this.#body !== null);
  }

  get requestLines(): string | undefined {
    return this.#request?.lines;
  }

  listen(events: ClientEvents): void {
    this.#events = events;
  }

  resume(): void {
    if (this.#body === null) return;
    this.#bodyWanted = true;
    this.#readBody(this.#body);
    this.#advance();
  }

  /** Keeps reading the socket until the input buffer is full, to notice a client that disconnects meanwhile. */
  pause(): void {
    this.#bodyWanted = false;
  }

  inform({ status, statusLine, lines }: AnswerHead): void {
    // HTTP/1.0 has no interim responses (RFC 9110, 15.2). Also drop them for a client that does not read.
    if (this.#request?.minor !== 1 || this.#socket.writableNeedDrain) return;
    if (status === 100) this.#awaitsContinue = false;
    this.#socket.write(`${statusLine}${lines}\r\n`, 'latin1');
  }

  answer(head: AnswerHead, rest?: 'unwanted'): void {
    const request = this.#request;
    const length = typeof head.framing === 'number' ? head.framing : null;
    if (isBodiless(request?.method ?? 'GET', head.status)) this.#answerBody = 'none';
    // HTTP/1.0 has no chunks (RFC 9112, 6.1), so a body of unknown length ends with the connection. Other clients get
    // chunks, which show whether the body is complete.
    else this.#answerBody = length === null && request?.minor === 0 ? 'until-close' : 'framed';

    const framing = length ?? (this.#answerBody === 'framed' ? 'chunked' : null);
    this.#announcedClose = !this.#carriesAnother(rest === 'unwanted');
    const addedLines = (head.dated ? '' : this.#host.dateLine()) + framingLine(framing);
    const text = head.statusLine + head.lines + addedLines + (this.#announcedClose ? CLOSE : KEEP_ALIVE);
    this.#writer.begin(text, framing === 'chunked');
  }

  write(piece: Buffer, trailers: string | null): boolean {
    const takesMore = this.#writer.write(this.#answerBody === 'none' ? NO_BYTES : piece, trailers);
    if (trailers !== null) this.#answered();
    return takesMore;
  }

  abort(): void {
    if (this.#answerBody === 'until-close') reset(this.#socket);
    else this.#socket.destroy();
    this.#state = 'ended';
    this.#events = null;
  }

  upgrade({ statusLine, lines, upgrade }: AnswerHead): Detached {
    this.#state = 'upgraded';
    this.#stopListening();
    this.#socket.write(`${statusLine}Connection: Upgrade\r\nUpgrade: ${upgrade}\r\n${lines}\r\n`, 'latin1');
    return { socket: this.#socket, early: this.#input.take() };
  }

  close(idle: 'now' | 'after-answer'): void {
    if (this.#state !== 'open') return;
    this.#state = 'last-request';
    if (idle === 'now' && this.#request === null && this.#input.length === 0) this.#end('when-flushed');
  }

  sweep(nowMs: number): void {
    if (this.#request !== null) return;
    const phase = this.#phase();
    if (this.#phaseClock.elapsedMs(phase, nowMs) <= PHASE_MS[phase]) return;
    if (phase === 'head') refuse(this, 'request-late');
    else this.#socket.destroy();
  }

  /** Whether another request may follow the answer that begins now. */
  #carriesAnother(restUnwanted: boolean): boolean {
    const request = this.#request;
    if (this.#state !== 'open' || request?.persistent !== true || this.#answerBody === 'until-close') return false;
    // Close if bytes follow a declined upgrade, because they may be in the offered protocol (RFC 9110, 7.8).
    if (request.upgrade !== null && this.#input.length > 0) return false;
    // Close if the rest of the body may never come, or is not wanted (RFC 9110, 10.1.1, 15.5.9 and 15.5.14).
    return this.#body === null || !(this.#awaitsContinue || restUnwanted);
  }

  #phase(): keyof typeof PHASE_MS {
    if (this.#socket.writableLength > 0) return 'flushing';
    if (this.#state === 'ended') return 'lingering';
    return this.#body === null && this.#input.length > 0 ? 'head' : 'idle';
  }

  get #isReading(): boolean {
    return this.#state === 'open' || this.#state === 'last-request';
  }

  #received(bytes: Buffer): void {
    if (!this.#isReading) return;
    this.#input.add(bytes);
    this.#advance();
  }

  /** Parses as much input as it can. It has its own fault barrier, because the previous exchange may be the caller. */
  #advance(): void {
    if (this.#advancing) return;
    this.#advancing = true;
    try {
      while (this.#isReading && this.#input.length > 0 && this.#step() === 'go-on');
      if (!this.#isReading) return;
      if (this.#socket.readableEnded) this.#inputEnded();
      else if (this.#input.length >= LIMITS.bufferedBodyBytes) this.#socket.pause();
      else if (this.#socket.isPaused()) this.#socket.resume();
    } catch (error) {
      this.#faulted(error);
    } finally {
      this.#advancing = false;
    }
  }

  #step(): 'go-on' | 'wait' {
    if (this.#body !== null) {
      if (this.#bodyWanted) this.#readBody(this.#body);
      return this.#body === null ? 'go-on' : 'wait';
    }
    // Wait for the previous response to drain, or responses would pile up for a client that pipelines and does not
    // read.
    if (this.#request !== null || this.#socket.writableNeedDrain) return 'wait';
    const text = this.#input.takeHead(this.passes === 0 ? LIMITS.clientHeaderBytes : LIMITS.passedHeaderBytes);
    if (typeof text !== 'string') {
      if (text.because === 'too-long') refuse(this, 'request-header-too-large');
      if (text.because === 'malformed') refuse(this, 'request-malformed');
      return 'wait';
    }

    const head = readRequestHead(text, this.#peer);
    if (typeof head === 'string') refuse(this, head);
    else this.#begin(head);
    return 'go-on';
  }

  #begin(head: RequestHead): void {
    this.#request = head;
    this.#body = head.hasBody ? new BodyReader(head.framing) : null;
    this.#bodyWanted = false;
    this.#awaitsContinue = head.expectsContinue;
    this.#host.dispatch(this, head);
  }

  #readBody(body: BodyReader): void {
    const piece = body.read(this.#input);
    if (piece === null) {
      // After a malformed body nobody knows where the next request starts, so this request is the last (RFC 9112, 6.3).
      this.#state = 'last-request';
      return this.#events === null ? this.#end('linger') : this.#events.requestMalformed();
    }
    if (body.trailers !== null) this.#body = null;
    this.#phaseClock.restart();
    this.#events?.requestBody(piece, body.trailers);
  }

  #inputEnded(): void {
    if (this.#request === null) {
      if (!this.#socket.writableNeedDrain) this.#end('when-flushed');
    } else if (this.#body !== null && this.#bodyWanted) {
      // The body is incomplete, and the service must not treat it as complete (RFC 9112, 8).
      this.#state = 'last-request';
      this.#events?.requestMalformed();
    } else if (this.halfClosed) this.#events?.clientHalfClosed();
  }

  #answered(): void {
    const isAllRead = this.#request !== null && this.#body === null && this.#input.length === 0;
    this.#request = null;
    this.#events = null;
    this.#phaseClock.restart();
    if (this.#announcedClose) return this.#end(isAllRead ? 'when-flushed' : 'linger');
    // The rest of the body is read and dropped, so that the connection can carry the next request.
    this.#bodyWanted = true;
    this.#advance();
  }

  /**
   * Ends the connection. `linger` keeps reading and discarding input, because closing with unread input would reset the
   * connection, and the client could lose its response (RFC 9112, 9.6).
   */
  #end(how: 'when-flushed' | 'linger'): void {
    this.#state = 'ended';
    this.#input.take();
    this.#socket.resume();
    if (how === 'linger') this.#socket.end();
    else this.#socket.destroySoon();
  }

  #closed(): void {
    this.#state = 'ended';
    this.#events?.clientGone();
    this.#events = null;
  }

  /** Handles an internal error. The input may be half read, so the connection takes no further request. */
  #faulted(error: unknown): void {
    this.close('after-answer');
    if (this.#events !== null) return this.#events.faulted(error);
    this.abort();
    this.#host.faulted(error);
  }
}
