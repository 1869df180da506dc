import type { ProcessHandle, WorkloadEvent } from '@idunn/authority';
import { isErrno, type Timers } from '@idunn/kernel';
import { type Hierarchy, onEvents, oomKills, type Standpoint, vital } from '@idunn/system';
import { watchPipe } from './death-pipe.ts';

/** The delays for rechecking a process whose pipe has closed, because it may still be exiting. */
const AFTER_END_MS = [1, 2, 4, 8, 16, 32, 64] as const;

/**
 * A poll cheaply checks that each pid exists. It fully checks processes whose pipe has closed, and one in this many of
 * the others. That catches a recycled or zombie pid whose child still holds the pipe.
 */
const LOOKED_AT = 12;

const NOTHING = (): void => {};

interface Watched {
  readonly handle: ProcessHandle;
  close: () => void;
  cancelLook: () => void;
  /** The pipe has closed but the process still runs, so no event will report its death. */
  isUntold: boolean;
}

/**
 * Reports each watched process's death once. The signal is the closing of an inherited pipe, which a restarted daemon
 * reopens, confirmed by the process identity. A slow poll covers programs that close the pipe or leave it to a child.
 */
export class DeathWatch {
  readonly #from: Standpoint;
  readonly #unified: Hierarchy | null;
  readonly #timers: Timers;
  readonly #repairMs: number;
  readonly #watched = new Map<string, Watched>();
  readonly #listeners: ((event: WorkloadEvent) => void)[] = [];
  #withdrawSweep: (() => void) | null = null;
  #sweeps = 0;
  /** The kernel's count of out-of-memory kills at each of the last two polls, the older first. */
  #kills = [oomKills(), oomKills()];

  constructor(from: Standpoint, timers: Timers, repairMs: number, unified: Hierarchy | null = null) {
    this.#unified = unified;
    this.#from = from;
    this.#timers = timers;
    this.#repairMs = repairMs;
  }

  subscribe(listener: (event: WorkloadEvent) => void): void {
    this.#listeners.push(listener);
  }

  /** Starts watching. A managed process inherits no fifo, so its control group and its manager signal its exit. */
  watch(handle: ProcessHandle, fifo: string): void {
    if (this.#watched.has(handle.activation)) return;
    const watched: Watched = { handle, close: NOTHING, cancelLook: NOTHING, isUntold: false };
    this.#watched.set(handle.activation, watched);
    if (this.#withdrawSweep === null) this.#kills.fill(oomKills());
    const { manager, controlGroup } = handle.identity;
    const hint = (): void => this.#afterEnd(watched, 0);
    if (manager === undefined) watched.close = watchPipe(fifo, hint);
    else {
      if (this.#unified !== null) watched.close = onEvents(`${this.#unified.mount}${controlGroup}`, hint) ?? NOTHING;
      watched.cancelLook = this.#timers.after(0, hint);
    }
    this.#sweepLater();
  }

  /** Checks now, because an event suggests that the process has exited. */
  look(activation: string): void {
    const watched = this.#watched.get(activation);
    if (watched !== undefined) this.#tellIfGone(watched);
  }

  /** Whether the kernel has killed any process for lack of memory in the last seconds. It does not say which. */
  hasRecentOomKill(): boolean {
    return oomKills() > Math.min(...this.#kills);
  }

  forget(activation: string): void {
    this.#watched.get(activation)?.close();
    this.#watched.get(activation)?.cancelLook();
    this.#watched.delete(activation);
  }

  close(): void {
    for (const activation of this.#watched.keys()) this.forget(activation);
    this.#withdrawSweep?.();
  }

  #afterEnd(watched: Watched, look: number): void {
    watched.cancelLook();
    if (this.#tellIfGone(watched)) return;
    watched.isUntold = true;
    const waitMs = AFTER_END_MS[look];
    if (waitMs !== undefined) watched.cancelLook = this.#timers.after(waitMs, () => this.#afterEnd(watched, look + 1));
  }

  /** Returns true when there is nothing more to watch. An unknown status is not a death (I10), so the poll retries. */
  #tellIfGone(watched: Watched): boolean {
    const { activation, target, identity } = watched.handle;
    if (this.#watched.get(activation) !== watched) return true;
    if (vital(identity, this.#from).kind !== 'absent') return false;
    this.forget(activation);
    for (const listener of this.#listeners) listener({ kind: 'died', target, activation });
    return true;
  }

  #sweep(): void {
    this.#sweeps += 1;
    this.#kills = [...this.#kills.slice(1), oomKills()];
    for (const [index, watched] of [...this.#watched.values()].entries()) {
      const isDue = watched.isUntold || (index + this.#sweeps) % LOOKED_AT === 0;
      if (isDue || !isThere(watched.handle.identity.pid)) this.#tellIfGone(watched);
    }
  }

  #sweepLater(): void {
    this.#withdrawSweep ??= this.#timers.after(this.#repairMs, () => {
      this.#withdrawSweep = null;
      this.#sweep();
      if (this.#watched.size > 0) this.#sweepLater();
    });
  }
}

/** Whether any process has this pid. Only absence is informative, and the caller confirms it. */
function isThere(pid: number): boolean {
  try {
    return process.kill(pid, 0);
  } catch (error) {
    return !isErrno(error, 'ESRCH');
  }
}
