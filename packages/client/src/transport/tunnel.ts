import type { Duplex } from 'node:stream';
import type { RefusalAnswer } from '@idunn/schemas';
import type { Answer } from '@idunn/schemas/answer';

/** A way to a daemon whose socket is on another machine. */
export interface DaemonTunnel {
  /** For people. */
  readonly name: string;
  /** A connection for one request. It is not waited for once `signal` aborts. */
  connect(signal?: AbortSignal): Promise<Answer<Duplex>>;
  /** Why the tunnel is down; `null` while it stands, so that what broke was the daemon's connection. */
  whyDown(): RefusalAnswer | null;
}

/** Where a daemon answers: the path of its socket, or a tunnel to it. */
export type DaemonAddress = string | DaemonTunnel;

export const nameOfAddress = (address: DaemonAddress): string => (typeof address === 'string' ? address : address.name);

export const whyTunnelIsDown = (address: DaemonAddress): RefusalAnswer | null =>
  typeof address === 'string' ? null : address.whyDown();
