import type { IncomingHttpHeaders, ServerHttp2Session, ServerHttp2Stream } from 'node:http2';
import type { Socket } from 'node:net';
import { Peer } from '../http/peer.ts';
import { LIMITS } from '../limits.ts';
import { faultBarrier } from '../proxy/fault-barrier.ts';
import { PhaseClock } from '../proxy/phase-clock.ts';
import type { Connection, ConnectionHost } from '../proxy/sides.ts';
import { ignore } from '../proxy/socket.ts';
import { ClientStream, type StreamOwner } from './client-stream.ts';
import { http2, SESSION_OPTIONS } from './session-options.ts';

/** A client's connection in HTTP/2. Node's server reads the frames; each stream becomes an exchange. */
export class ClientSession implements Connection, StreamOwner {
  readonly #socket: Socket;
  readonly #session: ServerHttp2Session;
  readonly #phaseClock = new PhaseClock();
  readonly #streams: ClientStream[] = [];
  #closing = false;
  #closingSinceMs: number | null = null;

  constructor(socket: Socket, host: ConnectionHost) {
    const peer = new Peer(socket.remoteAddress ?? 'unknown', 'https', socket.localPort ?? 0, host, '2');
    // HTTP/2 half-closes streams, but never the connection.
    socket.allowHalfOpen = false;
    this.#socket = socket.on('error', ignore);
    this.#session = http2().performServerHandshake(socket, SESSION_OPTIONS);
    this.#session.on('error', () => socket.destroy());
    this.#session.setLocalWindowSize(LIMITS.http2SessionWindowBytes);
    const barrier = faultBarrier((error) => {
      socket.destroy();
      host.faulted(error);
    });
    const begin = (stream: ServerHttp2Stream, headers: IncomingHttpHeaders, _: number, raw: string[] = []): void => {
      const client = new ClientStream(stream, host, this);
      this.#streams.push(client);
      this.#phaseClock.restart();
      client.begin(headers, raw, peer);
    };
    this.#session.on('stream', barrier(begin));
  }

  /**
   * A stream that races with GOAWAY is refused, and not every client retries it (RFC 9113, 6.8). So GOAWAY is delayed
   * for a while, to go out with the client's only outstanding response. A new stream is least likely then.
   */
  close(idle: 'now' | 'after-answer'): void {
    this.#closing = true;
    if (idle === 'now') this.#session.close();
  }

  sweep(nowMs: number): void {
    if (this.#closing && nowMs - (this.#closingSinceMs ??= nowMs) >= LIMITS.http2GoawayMs) this.#session.close();
    for (const stream of this.#streams) stream.sweep();
    if (this.#streams.length > 0) return;
    // A stream is closed once the kernel has its last byte, but a slow client may read for long after that.
    const phase = this.#session.closed || this.#session.destroyed ? 'lingering' : 'idle';
    if (this.#phaseClock.elapsedMs(phase, nowMs) <= LIMITS.clientIdleMs) return;
    if (phase === 'idle') this.#session.close();
    else this.#socket.destroy();
  }

  answering(): void {
    if (this.#closing && this.#streams.length === 1) this.#session.close();
  }

  closed(stream: ClientStream): void {
    // Remove the stream by moving the last one into its place.
    const last = this.#streams.pop() ?? stream;
    if (last !== stream) this.#streams[this.#streams.indexOf(stream)] = last;
  }
}
