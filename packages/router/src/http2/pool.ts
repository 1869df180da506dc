import type { ClientHttp2Session, Settings } from 'node:http2';
import type { Socket } from 'node:net';
import type { ListenAddress } from '@idunn/config';
import type { RequestHead } from '../http/request-head.ts';
import { LIMITS } from '../limits.ts';
import { addressText } from '../model/place.ts';
import type { FaultBarrier } from '../proxy/fault-barrier.ts';
import type { Backend, BackendEvents, Pool } from '../proxy/sides.ts';
import { ignore } from '../proxy/socket.ts';
import { BackendStream } from './backend-stream.ts';
import { http2, SESSION_OPTIONS } from './session-options.ts';

interface Pooled {
  readonly session: ClientHttp2Session;
  open: number;
  sent: number;
  resets: number;
}

/** The HTTP/2 connections to one member, without TLS and by prior knowledge (RFC 9113, 3.3). */
export class Http2Pool implements Pool {
  readonly #address: ListenAddress;
  readonly #dial: () => Socket;
  readonly #barrier: FaultBarrier;
  readonly #sessions = new Set<Pooled>();
  /**
   * The service's latest limit on concurrent streams for one connection. Until it sends one, the recommended minimum
   * (RFC 9113, 6.5.2).
   */
  #mostStreams = 100;

  constructor(address: ListenAddress, dial: () => Socket, barrier: FaultBarrier) {
    this.#barrier = barrier;
    this.#address = address;
    this.#dial = dial;
  }

  send(head: RequestHead, events: BackendEvents): Backend {
    const pooled = this.#withRoom() ?? this.#connect();
    const backend = new BackendStream(pooled.session, head, events);
    pooled.open++;
    if (++pooled.sent === LIMITS.http2RequestsPerSession) this.#sessions.delete(pooled);
    const closed = (): void => {
      pooled.open--;
      if (backend.stream.rstCode !== 0) pooled.resets++;
      if (pooled.resets >= LIMITS.http2ResetsPerSession) this.#sessions.delete(pooled);
      if (pooled.open === 0 && !this.#sessions.has(pooled)) pooled.session.destroy();
    };
    backend.stream.on('close', this.#barrier(closed));
    return backend;
  }

  /**
   * A busy session is destroyed after its last stream, because `close` would refuse streams that are not yet on the
   * wire.
   */
  retire(): void {
    for (const { session, open } of this.#sessions) if (open === 0) session.destroy();
    this.#sessions.clear();
  }

  /**
   * Finds a session that can take another stream (RFC 9113, 5.1.2). If all are full, the caller opens a new session, so
   * that long calls do not keep new ones waiting.
   */
  #withRoom(): Pooled | null {
    for (const pooled of this.#sessions) {
      if (pooled.open < this.#mostStreams && !pooled.session.closed && !pooled.session.destroyed) return pooled;
    }
    return null;
  }

  #connect(): Pooled {
    const socket = this.#dial();
    socket.allowHalfOpen = false;
    const options = { ...SESSION_OPTIONS, createConnection: () => socket };
    const session = http2().connect(`http://${addressText(this.#address)}`, options);
    const pooled: Pooled = { session, open: 0, sent: 0, resets: 0 };
    session.on('error', ignore).on('close', () => this.#sessions.delete(pooled));
    const settled = ({ maxConcurrentStreams = LIMITS.http2Streams }: Settings): void => {
      this.#mostStreams = Math.max(1, Math.min(maxConcurrentStreams, LIMITS.http2Streams));
      if (!session.destroyed) session.setLocalWindowSize(LIMITS.http2SessionWindowBytes);
    };
    const idle = (): void => {
      if (pooled.open === 0) session.destroy();
    };
    session.on('remoteSettings', this.#barrier(settled)).on('timeout', this.#barrier(idle));
    session.setTimeout(LIMITS.clientIdleMs);
    this.#sessions.add(pooled);
    return pooled;
  }
}
