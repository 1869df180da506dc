import type { Readable, Writable } from 'node:stream';
import type { Exit, LaunchRequest, StopAnswer } from '@idunn/authority';
import type { Evidence, Outcome } from '@idunn/kernel';
import type { ObservedRuntime } from '@idunn/readiness';
import type { StartRequest } from './start-request.ts';

/** A descriptor of the daemon, a pipe (see `JoinedProcess.pipes`), or nothing. */
export type StandardStream = number | 'pipe' | 'ignore';

/** A further process for a living activation. It runs `launch`: the plan's own, or that with another program. */
export interface JoinRequest extends Omit<LaunchRequest, 'requestId' | 'start'> {
  /** One path segment. While a process of this name runs, a join answers that one and starts nothing. */
  readonly name: string;
  /** Runs in place of the program of `launch`. The first word is an absolute path. */
  readonly argv?: readonly [string, ...string[]];
  /** Added to the environment of `launch`. */
  readonly environment?: Readonly<Record<string, string>>;
  /** Input, output and errors. Absent: no input, and the rest goes to the log of `name`. */
  readonly stdio?: readonly [StandardStream, StandardStream, StandardStream];
}

/** How an operator's command runs under a manager, which cannot inherit the daemon's descriptors. */
export interface Attached {
  /** The paths of input, output and errors: three fifos, or the same terminal three times. */
  readonly streams: readonly [string, string, string];
  /** It sees the state and the activation's directory read-only. */
  readonly isReadOnly: boolean;
}

export type JoinStart = StartRequest & Pick<JoinRequest, 'name' | 'stdio'> & { readonly attached?: Attached };

/** The streams that were asked for as `pipe`. Output waits until it is read, also after the exit. */
export interface Pipes {
  readonly stdin: Writable | null;
  readonly stdout: Readable | null;
  readonly stderr: Readable | null;
}

export interface JoinedProcess {
  readonly name: string;
  readonly pid: number;
  /** `null` where it was found running. */
  readonly pipes: Pipes | null;
  /**
   * Resolves once it has exited and whatever it left behind was killed. `null`: another daemon started it, so nobody
   * was told how it ended. It stays pending if the driver is closed first.
   */
  readonly ended: Promise<Exit | null>;
  runningMs(): number;
  /** Once it has ended: whether `cutOff`, a fence or the end of its activation ended it, even if it exited with 0. */
  wasCutOff(): boolean;
  /** What runs (I2), and the digest of the argv that it was started with. */
  observe(): Promise<Evidence<ObservedRuntime & { readonly launchedArgv: ObservedRuntime['argv'] }>>;
  /** Ends it and its descendants, and no other process of the activation. */
  stop(graceMs: number): Promise<StopAnswer>;
  /** As `stop`, for a process whose work is still wanted. */
  cutOff(graceMs: number): Promise<StopAnswer>;
}

/** Needed to run more than one program in an activation. */
export interface Joining {
  /**
   * Starts a process inside the activation's tree, with its user and limits. Refused as `join-closed` unless the main
   * process runs, nobody is stopping it, and the lease row names it (I1).
   */
  startJoined(request: JoinStart): Promise<Outcome<JoinedProcess>>;
  /** The joined processes that run, also those that an earlier daemon started. Throws if one cannot be judged (I10). */
  joined(activation: string): Promise<readonly JoinedProcess[]>;
  /**
   * Sees every joined process gone, then runs `act`; nothing joins in between. Without that proof `act` does not run.
   */
  withoutJoined<T>(activation: string, graceMs: number, act: () => Promise<T>): Promise<Evidence<T>>;
}
