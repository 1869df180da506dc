// Watches programs that have started on a copy, until each has exited or has given a sign that it will keep running.
import { isWorking } from './cpu-wait.ts';

export const EXIT_WATCH = {
  /** A worker that is still busy at this age is taken to work, not to load. */
  busyMs: 15_000,
  /** The longest watch of a run that is expected to end. */
  suspectMs: 30_000,
  /** How much later than twice the first time an exit may recur. */
  marginMs: 3_000,
} as const;
/** The longest time that `watchExits` takes. */
export const EXIT_WATCH_MS = EXIT_WATCH.busyMs + 2 * EXIT_WATCH.suspectMs;

const LOOK_MS = 50;
/** How many looks in a row must find a worker idle. One that was busy may only be waiting for a connection. */
const IDLE_LOOKS = { first: 2, afterWork: 10 } as const;

/** The current run of a program. `exit` says how it has ended. */
export interface WatchedRun {
  readonly ranMs: number;
  readonly exit: string | null;
}

export interface WatchedProgram {
  readonly name: string;
  /** The watch lasts at least until the program has run this long. */
  readonly leastMs: number;
  /** A worker answers no probe, so only its idleness shows that it has finished loading. */
  readonly awaitsIdle: boolean;
  look(): Promise<WatchedRun>;
  pids(): readonly number[];
  /** Starts it again after an exit, because it may have started before its database. Returns whether it did. */
  restart(): Promise<boolean>;
}

export interface WatchedEnd {
  readonly name: string;
  readonly ranMs: number;
  readonly exit?: { readonly how: string; readonly isRepeated: boolean };
}

export interface ExitWatchMachine {
  /** Resolves to `false` if the watch must end. */
  pause(ms: number): Promise<boolean>;
  readonly isWorking?: typeof isWorking;
}

/** How long a run is watched to see whether an exit after `ranMs` recurs. */
export const timeToRecurMs = (ranMs: number): number =>
  Math.ceil(Math.min(EXIT_WATCH.suspectMs, 2 * ranMs + EXIT_WATCH.marginMs));

/** Returns what became of each program, in their order. One that needs no wait is still looked at until the end. */
export async function watchExits(
  programs: readonly WatchedProgram[],
  machine: ExitWatchMachine,
): Promise<readonly WatchedEnd[]> {
  const watches = programs.map((program) => new ExitWatch(program, machine.isWorking ?? isWorking));
  for (let looks = 0; looks < EXIT_WATCH_MS / LOOK_MS; looks++) {
    let isAwaited = false;
    for (const watch of watches) isAwaited = (await watch.look()) || isAwaited;
    if (!isAwaited || !(await machine.pause(LOOK_MS))) break;
  }
  return watches.map(({ end }) => end);
}

class ExitWatch {
  end: WatchedEnd;
  readonly #program: WatchedProgram;
  readonly #isWorking: typeof isWorking;
  #leastMs: number;
  #idleLooksLeft: number;
  #isRestarted = false;

  constructor(program: WatchedProgram, isAtWork: typeof isWorking) {
    this.end = { name: program.name, ranMs: 0 };
    this.#program = program;
    this.#isWorking = isAtWork;
    this.#leastMs = program.leastMs;
    this.#idleLooksLeft = program.awaitsIdle ? IDLE_LOOKS.first : 0;
  }

  /** Returns whether to keep waiting for this program. */
  async look(): Promise<boolean> {
    if (this.end.exit !== undefined) return false;
    const { name } = this.#program;
    const { ranMs, exit } = await this.#program.look();
    this.end = { name, ranMs };
    if (exit === null) return ranMs < this.#leastMs || this.#isLoading(ranMs);
    if (!this.#isRestarted && (await this.#program.restart())) {
      this.#isRestarted = true;
      this.#leastMs = Math.max(this.#leastMs, timeToRecurMs(ranMs));
      return true;
    }
    this.end = { name, ranMs, exit: { how: exit, isRepeated: this.#isRestarted } };
    return false;
  }

  #isLoading(ranMs: number): boolean {
    if (this.#idleLooksLeft === 0 || ranMs >= EXIT_WATCH.busyMs) return false;
    this.#idleLooksLeft = this.#isWorking(this.#program.pids()) ? IDLE_LOOKS.afterWork : this.#idleLooksLeft - 1;
    return this.#idleLooksLeft > 0;
  }
}
