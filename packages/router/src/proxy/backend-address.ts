import type { LookupFunction, Socket } from 'node:net';
import type { Timers } from '@idunn/kernel';
import { connectPinned, failConnect, isStillHeld, type Listener, listenerOf, lives } from '@idunn/kernel/ownership';
import { type MemberProcess, memberOf, type StagedMember } from '../model/snapshot.ts';
import { connectAsClient } from './client-source.ts';
import { BackendSocket, connectFailure } from './socket.ts';

/** Why a member gets no requests. */
export interface Absence {
  readonly because: string;
  /** `ended`: the process exited, so only another member can take over. `busy`: temporary, and not reported. */
  readonly kind: 'ended' | 'not-listening' | 'busy';
}

const ENDED: Absence = { kind: 'ended', because: 'its process has ended' };
/** TCP retries when the backlog is full, but a Unix socket refuses the connection. */
const BUSY: Absence = { kind: 'busy', because: 'its backlog is full' };

/**
 * Where a member listens. Any process can take a port once its program releases it. So nothing is written to a
 * connection unless the member's process held the listening socket both before and after connecting (I2). That costs
 * two `readlink` calls for each connection. A member with no known process is connected to without this check.
 */
export class BackendAddress {
  #member: StagedMember;
  readonly #bootId: string;
  readonly #timers: Timers;
  #listener: Extract<Listener, { kind: 'own' }> | null = null;
  #looking: Promise<Absence | null> | null = null;

  constructor(member: StagedMember, bootId: string, timers: Timers) {
    this.#member = member;
    this.#bootId = bootId;
    this.#timers = timers;
  }

  get member(): StagedMember {
    return this.#member;
  }

  identify(process: MemberProcess): void {
    this.#member = { ...this.#member, process };
  }

  /** Checks whether the process has exited, without searching for its listener. */
  get ended(): Absence | null {
    const { process } = this.#member;
    if (process === undefined) return null;
    return process === 'gone' || process.bootId !== this.#bootId || lives(process.pid, process.startTime) === 'no'
      ? ENDED
      : null;
  }

  /** Looks for the listener of a port ahead of the first request. */
  prepare(): void {
    if (memberOf(this.#member).socket === undefined) void this.look();
  }

  /** Finds the member's listener; `null` when it can be connected to. Never rejects. */
  look(): Promise<Absence | null> {
    this.#looking ??= this.#find()
      .catch(
        (error: unknown): Absence => ({
          because: `its port cannot be inspected: ${String(error)}`,
          kind: 'not-listening',
        }),
      )
      .finally(() => {
        this.#looking = null;
      });
    return this.#looking;
  }

  /**
   * Starts a connection. If it fails because the member is not listening, `absent` is called first. `client` is the
   * address that a container is to see.
   */
  connect(absent: (absence: Absence) => void, client?: string): Socket {
    const { backend, process } = this.#member;
    const socket = new BackendSocket(this.#timers);
    if (process === undefined) {
      // A connection to an exited container gets no reply. By the time it fails, the daemon may have reported the exit.
      socket.once('error', () => this.ended && absent(this.ended));
      return client === undefined ? socket.connect(backend) : connectAsClient(socket, backend, client);
    }
    const fail = (absence: Absence): Error => {
      absent(absence);
      return connectFailure('ENOTOWN', absence.because);
    };
    socket.once('error', ({ code }: NodeJS.ErrnoException) => {
      if (code === 'ECONNREFUSED') absent(this.#lost());
      else if (code === 'EAGAIN') absent(BUSY);
    });
    if (process !== 'gone' && process.socket !== undefined) {
      return this.ended === null ? connectPinned(process.socket, socket) : failConnect(socket, fail(ENDED));
    }
    // Check the cached listener first: if several workers listen, the one found earlier may have been replaced.
    let before = this.#listener !== null && this.#holds(this.#listener) ? this.#listener : null;
    socket.check = () => (before !== null && this.#holds(before) ? null : fail(this.#lost()));
    if (before !== null) return socket.connect(backend);
    // Use the DNS lookup to wait for the check: Node buffers writes until the lookup finishes.
    const lookup: LookupFunction = (_name, _options, found) =>
      void this.look().then((absence) => {
        before = this.#listener;
        return found(absence === null ? null : fail(absence), backend.host, 4);
      });
    return socket.connect({ host: 'member', port: backend.port, family: 4, lookup });
  }

  async #find(): Promise<Absence | null> {
    const { activation, backend, process } = this.#member;
    if (typeof process !== 'object' || this.ended !== null) return this.ended;
    if (process.socket !== undefined) return (await accepts(process.socket)) ? null : this.#lost();
    const listener = await listenerOf({ pid: process.pid, activation }, backend.port);
    // Check again, because the pid may have been reused meanwhile.
    if (lives(process.pid, process.startTime) === 'no' || listener.kind === 'unknown') return this.#lost();
    if (listener.kind === 'other') return { because: `its port belongs to ${listener.who}`, kind: 'not-listening' };
    this.#listener = listener;
    return null;
  }

  #lost(): Absence {
    this.#listener = null;
    return this.ended ?? { because: 'its process does not listen', kind: 'not-listening' };
  }

  #holds({ held }: Extract<Listener, { kind: 'own' }>): boolean {
    const { process } = this.#member;
    if (typeof process !== 'object') return false;
    if (held !== null && !isStillHeld(held)) return false;
    return (
      held?.descriptor.startsWith(`/proc/${process.pid}/`) === true || lives(process.pid, process.startTime) === 'yes'
    );
  }
}

function accepts(path: string): Promise<boolean> {
  const socket = connectPinned(path);
  const tried = new Promise<boolean>((resolve) => {
    socket
      .on('connect', () => resolve(true))
      .on('error', ({ code }: NodeJS.ErrnoException) => resolve(code === 'EAGAIN'));
  });
  return tried.finally(() => socket.destroy());
}
