import { Socket } from 'node:net';
import type { Timers } from '@idunn/kernel';
import { SMALL_BYTES } from '../http/writer.ts';
import { LIMITS } from '../limits.ts';
import type { FaultBarrier } from './fault-barrier.ts';

/**
 * The options for every accepted connection. A client that has sent everything may half-close and wait for the
 * response.
 */
export const ACCEPTED = {
  noDelay: true,
  keepAlive: true,
  keepAliveInitialDelay: LIMITS.keepAliveProbeMs,
  allowHalfOpen: true,
} as const;

/**
 * Every read from a member goes into this shared buffer first. Letting Node allocate a buffer for each read would make
 * up a sixth of a request's cost.
 */
const SCRATCH = Buffer.allocUnsafeSlow(131_072);

export const connectFailure = (code: string, because: string): Error =>
  Object.assign(new Error(because), { code, syscall: 'connect' });

/** A socket to a member, not yet connected. It fails if connecting takes too long. */
export class BackendSocket extends Socket {
  /** Runs once the socket is connected, before the `connect` event and before any byte is written. */
  check: (() => Error | null) | null = null;

  constructor(timers: Timers) {
    const callback = (length: number): boolean => {
      const bytes = length <= SMALL_BYTES ? Buffer.allocUnsafe(length) : Buffer.allocUnsafeSlow(length);
      SCRATCH.copy(bytes, 0, 0, length);
      this.emit('data', bytes);
      return true;
    };
    super({ noDelay: true, allowHalfOpen: true, onread: { buffer: SCRATCH, callback } });
    const withdraw = timers.after(LIMITS.connectMs, () =>
      this.destroy(connectFailure('ETIMEDOUT', 'no connection in time')),
    );
    this.once('connect', withdraw).once('close', withdraw);
  }

  override emit(event: string | symbol, ...values: unknown[]): boolean {
    const failure = event === 'connect' ? (this.check?.() ?? null) : null;
    if (failure === null) return super.emit(event, ...values);
    this.destroy(failure);
    return false;
  }
}

interface SocketEvents {
  readonly data: (bytes: Buffer) => void;
  readonly drain: () => void;
  readonly end: () => void;
  readonly close: () => void;
}

/** A handler for `error` events, which are always followed by `close`. */
export const ignore = (): void => undefined;

/** Adds a listener behind the fault barrier, and returns a function that removes it. */
export function listenTo(socket: Socket, barrier: FaultBarrier, events: SocketEvents): () => void {
  const data = barrier(events.data);
  const drain = barrier(events.drain);
  const end = barrier(events.end);
  const close = barrier(events.close);
  socket.on('error', ignore).on('data', data).on('drain', drain).on('end', end).on('close', close);
  return () => void socket.pause().off('data', data).off('drain', drain).off('end', end).off('close', close);
}

/**
 * Closes the connection so that the peer sees an error, not a clean end. A TLS peer sees it from the missing
 * `close_notify`.
 */
export function reset(socket: Socket): void {
  // Destroy the socket where a reset is not possible. Node leaks a connection that is reset while it is closing, and a
  // Unix socket has no reset.
  if ('encrypted' in socket || !socket.writable || socket.localPort === undefined) socket.destroy();
  else socket.resetAndDestroy();
}
