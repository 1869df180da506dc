// Carries a look's connections into the network of a copy, which nothing outside can enter.
import { connect, type NetConnectOpts, type Socket } from 'node:net';
import { pipeline } from 'node:stream';

/**
 * Keeps one spare connection to the daemon's `inlet`. The daemon takes it by sending one byte, and it then leads
 * to the app. Resolves once the daemon has closed the inlet, or is gone.
 */
export async function relayLook(inlet: string, app: NetConnectOpts): Promise<void> {
  for (;;) {
    const spare = connect(inlet);
    if (!(await isTaken(spare))) return;
    joinSockets(spare, connect(app));
  }
}

/** Carries bytes both ways. A socket that closed as soon as its peer ends would cut off what the other still sends. */
export function joinSockets(client: Socket, app: Socket): void {
  for (const socket of [client, app]) socket.allowHalfOpen = true;
  pipeline(client, app, client, () => {});
}

const isTaken = (spare: Socket): Promise<boolean> =>
  new Promise((resolve) => {
    spare.on('error', () => resolve(false));
    spare.once('readable', () => resolve(spare.read(1) !== null));
  });
