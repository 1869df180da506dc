import { connect, type Socket } from 'node:net';
import type { Timers } from '@idunn/kernel';
import type { ListenAddress } from '@idunn/release';
import { SMALL_BYTES } from '../http/writer.ts';
import { LIMITS } from '../limits.ts';
import type { Guard } from './guard.ts';

/** Of every connection that a listener accepts. Who has sent all may close its side and wait for the answer. */
export const ACCEPTED = {
  noDelay: true,
  keepAlive: true,
  keepAliveInitialDelay: LIMITS.keepAliveProbeMs,
  allowHalfOpen: true,
} as const;

/** Every read from a member lands here first. Node's own buffer for each read is a sixth of a request's cost. */
const SCRATCH = Buffer.allocUnsafeSlow(131_072);

/** A connection to a member, under way. It fails by itself when it takes too long. */
export function connectTo({ host, port }: ListenAddress, timers: Timers): Socket {
  const callback = (length: number): boolean => {
    const bytes = length <= SMALL_BYTES ? Buffer.allocUnsafe(length) : Buffer.allocUnsafeSlow(length);
    SCRATCH.copy(bytes, 0, 0, length);
    socket.emit('data', bytes);
    return true;
  };
  const socket = connect({ host, port, noDelay: true, allowHalfOpen: true, onread: { buffer: SCRATCH, callback } });
  const withdraw = timers.after(LIMITS.connectMs, () =>
    socket.destroy(Object.assign(new Error('no connection in time'), { code: 'ETIMEDOUT', syscall: 'connect' })),
  );
  return socket.once('connect', withdraw).once('close', withdraw);
}

interface SocketEvents {
  readonly data: (bytes: Buffer) => void;
  readonly drain: () => void;
  readonly end: () => void;
  readonly close: () => void;
}

/** For `error`, which `close` follows. */
export const ignore = (): void => undefined;

/** Listens through the guard; answers the way to stop. */
export function listenTo(socket: Socket, guard: Guard, events: SocketEvents): () => void {
  const data = guard(events.data);
  const drain = guard(events.drain);
  const end = guard(events.end);
  const close = guard(events.close);
  socket.on('error', ignore).on('data', data).on('drain', drain).on('end', end).on('close', close);
  return () => void socket.pause().off('data', data).off('drain', drain).off('end', end).off('close', close);
}

/** Ends the connection so that its peer cannot take it for a good end; TLS knows that from its missing last word. */
export function reset(socket: Socket): void {
  // Node never lets go of a connection that is reset while it ends.
  if ('encrypted' in socket || !socket.writable) socket.destroy();
  else socket.resetAndDestroy();
}
