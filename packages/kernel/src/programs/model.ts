import type { ChildProcess, SpawnOptions } from 'node:child_process';
import type { Timers } from '../clock.ts';

type PassedToSpawn = 'cwd' | 'env' | 'uid' | 'gid' | 'stdio' | 'detached' | 'windowsHide' | 'windowsVerbatimArguments';

/** Receives a stream's text as it comes. It may call `stop` to end the program for too much output. */
export type OutputReader = (text: string, stop: () => void) => void;

export interface ProgramSettings extends Pick<SpawnOptions, PassedToSpawn> {
  /** The text for standard input, which is then closed. Without a text, standard input stays open. */
  readonly input?: string;
  /** How long the program may run. By default there is no limit. */
  readonly limitMs?: number;
  /** The timers that measure `limitMs`. */
  readonly timers?: Timers;
  /** How much the program may write to each stream. The default is 1 MiB. */
  readonly limitBytes?: number;
  readonly signal?: AbortSignal | undefined;
  /**
   * How a limit or an abort ends the program: by a signal, or by a function such as `killGroup`. The default is
   * SIGTERM. The run then waits for the exit, except in two cases:
   * - An abort does not wait after SIGTERM, because the program may ignore that signal.
   * - A limit does not wait after a function, because a group may hold processes that this user cannot kill.
   */
  readonly kill?: 'SIGTERM' | 'SIGKILL' | ((child: ChildProcess) => void);
  /** Receives the child before the call returns, for example to count it as background work. */
  readonly onSpawn?: (child: ChildProcess) => void;
  /** A stream that has a reader is not kept in the result, and `limitBytes` does not apply to it. */
  readonly onStdout?: OutputReader;
  readonly onStderr?: OutputReader;
}

export interface ProgramError extends Error {
  /** The exit code, or the name of a fault such as `ENOENT`. It is `null` if a signal ended the program. */
  readonly code?: number | string | null;
  /** The number of a system error, which is negative. Only a program that could not be started or killed has one. */
  readonly errno?: number;
  readonly stderr: string;
}

export interface ProgramResult {
  /** Why the run failed, or `null` if it succeeded. */
  readonly error: ProgramError | null;
  /** The exit code. It is `null` if the program did not start, was killed, or wrote too much. */
  readonly code: number | null;
  readonly signal: NodeJS.Signals | null;
  /** The limit that made the run fail. */
  readonly exceeded: 'time' | 'output' | null;
  readonly stdout: string;
  readonly stdoutBytes: Buffer;
  readonly stderr: string;
}
