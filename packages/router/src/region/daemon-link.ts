import { connect, type Socket } from 'node:net';
import { join } from 'node:path';
import { pipeline } from 'node:stream';
import type { Timers } from '@idunn/kernel';
import { z } from 'zod';
import { LIMITS } from '../limits.ts';
import { ignore } from '../proxy/socket.ts';
import { privateAddress } from './address.ts';
import type { RegionPeer } from './schema.ts';

/** Where a daemon takes the calls of other members. It is in the directory of the router's control socket. */
export const memberSocket = (runtime: string): string => join(runtime, 'member.sock');

/** The router's answer to an opening of the kind `daemon`. The bytes after it are the daemon's. */
const greetingSchema = z.object({ problem: z.string().nullable() });

/** Connects another member to this machine's daemon. The router reads nothing of what they exchange. */
export function passToDaemon(socket: Socket, runtime: string): void {
  const daemon = connect(memberSocket(runtime));
  const absent = (): void => turnAway(socket, 'its daemon does not run');
  socket.once('close', () => daemon.destroy());
  daemon.once('error', absent).once('connect', () => {
    daemon.off('error', absent);
    greet(socket, null);
    pipeline(socket, daemon, ignore);
    pipeline(daemon, socket, ignore);
  });
}

export function turnAway(socket: Socket, problem: string): void {
  greet(socket.resume(), problem);
  socket.destroySoon();
}

const greet = (socket: Socket, problem: string | null): void => void socket.write(`${JSON.stringify({ problem })}\n`);

export type DaemonLink = { readonly socket: Socket } | { readonly because: string };

/**
 * Connects to another member's daemon through that member's router. A failure means that nothing reached that daemon.
 */
export async function dialDaemon({ member, address }: RegionPeer, key: string, timers: Timers): Promise<DaemonLink> {
  if (!privateAddress(address).ok) return { because: 'its address is not in a private network' };
  // Loaded on use, because a daemon outside a region needs no TLS.
  const { PeerWire, readLine } = await import('./wire.ts');
  const socket = new PeerWire(key, timers).dial(address, { kind: 'daemon', member });
  return new Promise((resolve) => {
    readLine(socket, greetingSchema, LIMITS.handshakeMs, timers, (reply) => {
      const because = 'said' in reply ? reply.said.problem : `its router does not answer (${reply.because})`;
      if (because !== null) socket.destroy();
      resolve(because === null ? { socket } : { because });
    });
  });
}
