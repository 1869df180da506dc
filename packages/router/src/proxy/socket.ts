import { Socket } from 'node:net';
import type { Timers } from '@idunn/kernel';
import { SMALL_BYTES } from '../http/writer.ts';
import { LIMITS } from '../limits.ts';
import type { FaultBarrier } from './fault-barrier.ts';

/** Of every connection that a listener accepts. Who has sent all may close its side and wait for the answer. */
export const ACCEPTED = {
  noDelay: true,
  keepAlive: true,
  keepAliveInitialDelay: LIMITS.keepAliveProbeMs,
  allowHalfOpen: true,
} as const;

/** Every read from a member lands here first. Node's own buffer for each read is a sixth of a request's cost. */
const SCRATCH = Buffer.allocUnsafeSlow(131_072);

export const connectFailure = (code: string, because: string): Error =>
  Object.assign(new Error(because), { code, syscall: 'connect' });

/** A connection to a member, yet to be connected. It fails by itself when that takes too long. */
export class BackendSocket extends Socket {
  /** Asked once it is connected, before anybody hears of that and before a byte is written. */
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

/** For `error`, which `close` follows. */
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

/** Ends the connection so that its peer cannot take it for a good end; TLS knows that from its missing last word. */
export function reset(socket: Socket): void {
  // Node never lets go of a connection that is reset while it ends. A Unix socket has no reset.
  if ('encrypted' in socket || !socket.writable || socket.localPort === undefined) socket.destroy();
  else socket.resetAndDestroy();
}
