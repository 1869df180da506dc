import { connect } from 'node:net';
import { type Clock, ON_WINDOWS } from '@idunn/kernel';
import { type PeerCredentials, peerOf } from '@idunn/kernel/ownership';
import type { ProcessIdentity } from '@idunn/readiness';
import { identify, ownStandpoint, signal } from '../linux/identity.ts';
import { processIds } from '../linux/proc.ts';
import { listenerOwner } from '../listener.ts';

/** Finds and kills a helper that hangs on its control socket. */
export interface Hung {
  /** The process that listens there; `null` if it cannot be determined. */
  find(): Promise<ProcessIdentity | null>;
  /**
   * Kills exactly that process (F12). Omitted for a helper that carries live connections, which only an operator may
   * kill.
   */
  readonly end?: (helper: ProcessIdentity) => void;
}

export const hungAt = (controlSocket: string, clock: Clock): Required<Hung> => ({
  async find() {
    if (ON_WINDOWS) return null;
    const standpoint = ownStandpoint(clock.bootId);
    const peer = await peerAt(controlSocket);
    // If the socket does not name its peer, search all processes for the one that listens on it.
    for (const pid of peer === null ? processIds() : [peer.pid]) {
      const identity = identify(pid, null, standpoint);
      if (identity.kind !== 'seen') continue;
      if (peer !== null || (await listenerOwner(pid, controlSocket)) === 'own') return identity.value;
    }
    return null;
  },
  end: (helper) => signal(helper, 'SIGKILL', ownStandpoint(clock.bootId)),
});

/** Finds the process behind a socket. This works for a hung one too, because the kernel accepts the connection. */
function peerAt(path: string): Promise<PeerCredentials | null> {
  const socket = connect(path);
  const credentials = new Promise<PeerCredentials | null>((resolve) => {
    socket.once('connect', () => resolve(peerOf(socket))).on('error', () => resolve(null));
  });
  return credentials.finally(() => socket.destroy());
}
