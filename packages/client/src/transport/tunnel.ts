import type { Duplex } from 'node:stream';
import type { RefusalAnswer } from '@idunn/schemas';
import type { Answer } from '@idunn/schemas/answer';

/** A tunnel to a daemon whose socket is on another machine. */
export interface DaemonTunnel {
  /** The display name. */
  readonly name: string;
  /** Opens a connection for one request. Stops waiting when `signal` aborts. */
  connect(signal?: AbortSignal): Promise<Answer<Duplex>>;
  /** Why the tunnel is down. `null` while it is up, in which case a failure came from the connection to the daemon. */
  whyDown(): RefusalAnswer | null;
}

/** A daemon's address: the path of its socket, or a tunnel to it. */
export type DaemonAddress = string | DaemonTunnel;

export const nameOfAddress = (address: DaemonAddress): string => (typeof address === 'string' ? address : address.name);

export const whyTunnelIsDown = (address: DaemonAddress): RefusalAnswer | null =>
  typeof address === 'string' ? null : address.whyDown();
