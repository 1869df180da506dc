import { channel } from 'node:diagnostics_channel';
import { EventEmitter } from 'node:events';
import type { Socket } from 'node:net';
import { constants } from 'node:os';
import type { SpawnCalls } from './calls.ts';

const [P_ALL, P_PID] = [0, 1];
const [WNOHANG, WEXITED, WNOWAIT] = [1, 4, 0x100_0000];
const CLD_EXITED = 1;
/** `siginfo_t`, and the positions of `si_code`, `si_pid` and `si_status` in it. */
const info = new Int32Array(32);
const [CODE, PID, STATUS] = [2, 4, 6];
const LONGEST_TIMER_MS = 2 ** 31 - 1;

const running = new Map<number, SpawnedChild>();
let isListening = false;

/** Call before a spawn, so that no exit is missed. */
export function listenForExits(calls: SpawnCalls): void {
  if (!isListening) process.on('SIGCHLD', () => reap(calls));
  isListening = true;
}

/**
 * Collects the children that have exited. It asks the kernel for any such child, because polling each child would get
 * slower with every service.
 */
function reap(calls: SpawnCalls): void {
  const hasExited = (kind: number, pid: number, flags = 0): boolean =>
    calls.waitid(kind, pid, info.fill(0), WEXITED | WNOHANG | flags) === 0 && info[PID] !== 0;
  while (running.size > 0 && hasExited(P_ALL, 0, WNOWAIT)) {
    const pid = info[PID] ?? 0;
    const isOurs = running.has(pid);
    // Node must collect the children that it started. Until it does, `waitid` keeps reporting that child, so ask about
    // each of our own children instead.
    for (const one of isOurs ? [pid] : [...running.keys()]) {
      if (hasExited(P_PID, one)) running.get(one)?.exited(info[CODE] === CLD_EXITED, info[STATUS] ?? 0);
    }
    if (!isOurs) return;
  }
}

/** A child of `posix_spawn`, with the fields and events of a `ChildProcess` that has no channel for messages. */
export class SpawnedChild extends EventEmitter {
  readonly pid: number;
  readonly spawnargs: readonly string[];
  readonly stdio: readonly (Socket | null)[];
  readonly stdin: Socket | null;
  readonly stdout: Socket | null;
  readonly stderr: Socket | null;
  exitCode: number | null = null;
  signalCode: string | null = null;
  killed = false;
  /** This timer keeps the process running while the child lives. The SIGCHLD listener alone would not. */
  readonly #keepAlive = setInterval(() => undefined, LONGEST_TIMER_MS);
  /** How many events must still happen before `close`: the exit, and the end of each output stream. */
  #awaited = 1;

  constructor(pid: number, spawnargs: readonly string[], stdio: readonly (Socket | null)[]) {
    super();
    this.pid = pid;
    this.spawnargs = spawnargs;
    this.stdio = stdio;
    [this.stdin = null, this.stdout = null, this.stderr = null] = stdio;
    running.set(pid, this);
    for (const output of stdio.slice(1)) {
      if (output === null) continue;
      this.#awaited += 1;
      output.once('close', () => this.#closeOne());
    }
    // Node announces its own children on this diagnostics channel, so announce this child too.
    channel('child_process').publish({ process: this });
    process.nextTick(() => this.emit('spawn'));
  }

  /** Signals the child unless it has been collected. After that, its pid may belong to another process (F12). */
  kill(signal: NodeJS.Signals | number = 'SIGTERM'): boolean {
    if (running.get(this.pid) !== this) return false;
    try {
      this.killed = process.kill(this.pid, signal);
      return true;
    } catch (error) {
      this.emit('error', error);
      return false;
    }
  }

  ref(): void {
    this.#keepAlive.ref();
  }

  unref(): void {
    this.#keepAlive.unref();
  }

  exited(byItself: boolean, status: number): void {
    running.delete(this.pid);
    clearInterval(this.#keepAlive);
    if (byItself) this.exitCode = status;
    else this.signalCode = Object.entries(constants.signals).find(([, is]) => is === status)?.[0] ?? `SIG${status}`;
    this.stdin?.destroy();
    this.emit('exit', this.exitCode, this.signalCode);
    // Drain the output streams, because a stream that nobody reads would never end.
    process.nextTick(() => {
      for (const output of this.stdio.slice(1)) output?.resume();
    });
    this.#closeOne();
  }

  #closeOne(): void {
    this.#awaited -= 1;
    if (this.#awaited === 0) this.emit('close', this.exitCode, this.signalCode);
  }
}
