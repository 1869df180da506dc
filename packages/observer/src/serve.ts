import type { Socket } from 'node:net';
import { join } from 'node:path';
import {
  type Clock,
  listenPrivately,
  type RecordStore,
  type SigningKey,
  type Timers,
  type VerificationKey,
} from '@idunn/kernel';
import { peerOf } from '@idunn/kernel/ownership';
import { openTrails } from './edge/sqlite-trails.ts';
import type { ObserverLaunch } from './launch/launch-document.ts';
import { openLedger } from './ledger/ledger.ts';
import { daemonLinks } from './link/daemon-links.ts';
import { createObserver } from './observer.ts';
import { workloadConnections } from './presence/workload-connections.ts';
import { createVoice } from './voice/voice.ts';

/** What the process that holds the store needs to act as the observer. */
export interface ServePorts {
  readonly store: RecordStore;
  readonly launch: ObserverLaunch;
  readonly authority: VerificationKey;
  readonly signerKey: SigningKey;
  readonly storeDirectory: string;
  readonly socketDirectory: string;
  readonly clock: Clock;
  readonly timers: Timers;
  readonly yieldTo: (turn: () => void) => void;
  readonly log: (text: string) => void;
  readonly fail: (cause: unknown) => void;
}

/** Serves the workloads and the daemon from the exclusively held store. `close` releases the store last. */
export async function serve(ports: ServePorts): Promise<{ close(): Promise<void> }> {
  const { store, launch, authority, clock, timers, log, fail } = ports;
  const { audience } = launch.header;
  const ledger = await openLedger(store, audience);
  const trails = openTrails(ports.storeDirectory, clock.bootId);
  const voice = createVoice({
    key: ports.signerKey,
    audience,
    era: ledger.era,
    self: { incarnation: launch.incarnation, activation: launch.activation },
  });
  const links = daemonLinks({ voice, authority, audience, timers, log });
  const tell = (...lines: readonly string[]): void => links.tell(...lines);
  const observer = createObserver({ clock, timers, audience, ledger, trails, voice, tell, log, fail });
  const workloads = workloadConnections({ observer, clock, timers, otherUser, yieldTo: ports.yieldTo, log });
  links.serve(observer, () => ledger.requestSequence);
  const servers = [
    await listenPrivately(
      join(ports.socketDirectory, 'presence.sock'),
      timers,
      (socket) => workloads.accept(socket),
      // If the observer runs as root, workloads may run as other users. Their presences are signed.
      process.geteuid?.() === 0 ? 'everybody' : 'this-user',
    ),
    await listenPrivately(join(ports.socketDirectory, 'link.sock'), timers, (socket) => links.accept(socket)),
  ];
  return {
    async close() {
      const closed = servers.map((server) => server.close());
      workloads.close();
      links.close();
      await Promise.all(closed);
      observer.stop();
      trails.close();
      await store.close();
    },
  };
}

/** The peer's uid if it is another user, or `null`. Other users can connect only if the observer runs as root. */
function otherUser(socket: Socket): number | null {
  const uid = process.geteuid?.() === 0 ? (peerOf(socket)?.uid ?? 0) : 0;
  return uid === 0 ? null : uid;
}
