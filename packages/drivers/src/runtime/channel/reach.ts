import { existsSync, watch } from 'node:fs';
import type { Socket } from 'node:net';
import { dirname } from 'node:path';
import { type Outcome, ok, refusal, refused, type Timers } from '@idunn/kernel';
import { connectPinned, peerOf } from '@idunn/kernel/ownership';
import type { ProcessIdentity, WindowsIdentity } from '@idunn/readiness';
import { listenerOwner, type Standpoint, vital } from '@idunn/system';

/** The retry interval for a socket that is bound but not listening yet. */
const BOUND_LOOK_MS = 2;
/** The polling interval without events, needed because the process may die without ever listening. */
const SLOW_LOOK_MS = 250;

export interface Reaching {
  readonly main: ProcessIdentity;
  readonly path: string;
  readonly from: Standpoint;
  readonly timers: Timers;
  /** Returns true once the caller no longer wants the connection. */
  readonly abandoned: () => boolean;
}

export type ReachPipe = (
  reaching: Omit<Reaching, 'main' | 'from'> & { readonly main: WindowsIdentity },
  withinMs: number,
) => Promise<Outcome<Socket>>;

/**
 * Connects to a program's socket once exactly its process listens there, waiting at most `withinMs`. Sends nothing to
 * any other listener.
 */
export async function reach(reaching: Reaching, withinMs: number): Promise<Outcome<Socket>> {
  let late = false;
  const withdraw = reaching.timers.after(withinMs, () => {
    late = true;
  });
  try {
    for (;;) {
      const alive = checkAlive(reaching);
      if (!alive.ok) return alive;
      const socket = await connected(reaching.path);
      if (socket !== null) return await checkListener(reaching, socket);
      if (late || reaching.abandoned()) return notListening(reaching);
      await nextLook(reaching);
    }
  } finally {
    withdraw();
  }
}

function checkAlive({ main, from }: Reaching): Outcome<'alive'> {
  const alive = vital(main, from);
  if (alive.kind === 'seen') return ok('alive');
  const why = alive.kind === 'unknown' ? alive.because : `process ${main.pid} is gone`;
  return refused(refusal('channel-process-gone', `The channel cannot be opened: ${why}.`));
}

/** Asks the kernel for this connection's peer. Any process can fake a name in /proc/net/unix. */
async function checkListener(reaching: Reaching, socket: Socket): Promise<Outcome<Socket>> {
  const { main, path } = reaching;
  const peer = peerOf(socket);
  const isOwn = peer === null ? (await listenerOwner(main.pid, path)) === 'own' : peer.pid === main.pid;
  const alive = checkAlive(reaching);
  if (alive.ok && isOwn) return ok(socket);
  socket.destroy();
  if (!alive.ok) return alive;
  return refused(
    refusal('channel-foreign-listener', `A process other than ${main.pid} listens on its socket ${path}.`),
  );
}

const notListening = ({ main, path }: Reaching): Outcome<never> =>
  refused(refusal('channel-not-listening', `Process ${main.pid} does not listen on ${path}.`));

/** Connects to the socket. Returns `null` if the program does not accept connections right now. */
function connected(path: string): Promise<Socket | null> {
  return new Promise((resolve) => {
    const socket = connectPinned(path);
    socket.once('connect', () => resolve(socket));
    socket.once('error', () => resolve(null));
  });
}

/** Resolves when the socket's directory changes or the polling interval passes. */
function nextLook({ path, timers }: Reaching): Promise<void> {
  return new Promise((resolve) => {
    const watcher = watchOrNull(dirname(path), () => finish());
    const withdraw = timers.after(existsSync(path) ? BOUND_LOOK_MS : SLOW_LOOK_MS, () => finish());
    const finish = (): void => {
      watcher?.close();
      withdraw();
      resolve();
    };
  });
}

function watchOrNull(directory: string, listener: () => void) {
  try {
    return watch(directory, listener).on('error', listener);
  } catch {
    return null;
  }
}
