import { Server } from 'node:net';
import { z } from 'zod';
import { type SampledLogin, sampledLoginSchema } from '../logins/model.ts';
import type { ToPredecessor, ToSuccessor } from './messages.ts';

/** Gives a successor its predecessor's listening sockets and samples. */
export interface Inheritance {
  /** The samples of logged-in requests, by target. */
  readonly logins?: Readonly<Record<string, readonly SampledLogin[]>>;
  /** Calls `adopt` as soon as the socket arrives. Resolves with `false` if there is none. */
  take(address: string, adopt: (from: Server) => void): Promise<boolean>;
}

export const NOTHING_INHERITED: Inheritance = { take: () => Promise.resolve(false) };

/**
 * Resolves once the predecessor has sent `go` or died. This process is then the router. It must listen on an inherited
 * socket in the tick in which the socket arrives, or connections accepted meanwhile are lost.
 */
export async function inherit(): Promise<Inheritance & { close(): void }> {
  const wanted = new Map<string, (from: Server | null) => void>();
  const say = (message: ToPredecessor): boolean => process.connected && process.send?.(message) !== undefined;
  const { promise: gone, resolve: go } = Promise.withResolvers<unknown>();
  const nothingMore = (): void => {
    for (const settle of wanted.values()) settle(null);
    wanted.clear();
  };
  process.on('disconnect', () => {
    go(null);
    nothingMore();
  });
  process.on('message', (message: ToSuccessor, handle: unknown) => {
    if (message.kind === 'go') return go(message.logins);
    const settle = wanted.get(message.address);
    wanted.delete(message.address);
    settle?.(handle instanceof Server ? handle : null);
  });
  if (!say({ kind: 'up' })) go(null);
  // Samples that another build has shaped differently are dropped. They fill again.
  const logins = z.record(z.string(), z.array(sampledLoginSchema)).safeParse(await gone).data ?? {};
  return {
    logins,
    take(address, adopt) {
      return new Promise((resolve) => {
        wanted.set(address, (from) => {
          if (from !== null) adopt(from);
          resolve(from !== null);
        });
        if (!say({ kind: 'want', address })) {
          wanted.delete(address);
          resolve(false);
        }
      });
    },
    close() {
      if (process.connected) process.disconnect?.();
    },
  };
}
