import type { Readable, Writable } from 'node:stream';
import type { Exit, LaunchRequest, StopAnswer } from '@idunn/authority';
import type { Evidence, Outcome } from '@idunn/kernel';
import type { ObservedRuntime } from '@idunn/readiness';
import type { StartRequest } from './start-request.ts';

/** A descriptor of the daemon, a pipe (see `JoinedProcess.pipes`), or nothing. */
export type StandardStream = number | 'pipe' | 'ignore';

/** A request to add a process to a running activation. `launch` is the plan's, possibly with another program. */
export interface JoinRequest extends Omit<LaunchRequest, 'requestId' | 'start'> {
  /** One path segment. While a process of this name runs, a join returns it and starts nothing. */
  readonly name: string;
  /** Runs in place of the program of `launch`. The first word is an absolute path. */
  readonly argv?: readonly [string, ...string[]];
  /** Added to the environment of `launch`. */
  readonly environment?: Readonly<Record<string, string>>;
  /** Standard input, output and error. By default there is no input, and output goes to the log of `name`. */
  readonly stdio?: readonly [StandardStream, StandardStream, StandardStream];
}

/** How an operator's command runs under a manager, which cannot inherit the daemon's descriptors. */
export interface Attached {
  /** The paths of input, output and errors: three fifos, or the same terminal three times. */
  readonly streams: readonly [string, string, string];
  /** The process sees the state and the activation's directory read-only. */
  readonly isReadOnly: boolean;
}

export type JoinStart = StartRequest & Pick<JoinRequest, 'name' | 'stdio'> & { readonly attached?: Attached };

/** The streams requested as `pipe`. Output is buffered until read, even after the exit. */
export interface Pipes {
  readonly stdin: Writable | null;
  readonly stdout: Readable | null;
  readonly stderr: Readable | null;
}

export interface JoinedProcess {
  readonly name: string;
  readonly pid: number;
  /** `null` if the process was already running. */
  readonly pipes: Pipes | null;
  /**
   * Resolves after it has exited and its leftover children were killed. The exit is `null` if another daemon started
   * it. Stays pending if the driver closes first.
   */
  readonly ended: Promise<Exit | null>;
  runningMs(): number;
  /**
   * After the exit: whether `cutOff`, a fence or the end of its activation interrupted it, even if it exited with 0.
   */
  wasCutOff(): boolean;
  /** What runs (I2), and the digest of the argv that it was started with. */
  observe(): Promise<Evidence<ObservedRuntime & { readonly launchedArgv: ObservedRuntime['argv'] }>>;
  /** Ends the joined process and its descendants, and no other process of the activation. */
  stop(graceMs: number): Promise<StopAnswer>;
  /** Like `stop`, but marks the work as interrupted. */
  cutOff(graceMs: number): Promise<StopAnswer>;
}

/** Needed to run more than one program in an activation. */
export interface Joining {
  /**
   * Starts a process in the activation's tree, with its user and limits. Refuses with `join-closed` unless the main
   * process runs, is not being stopped, and holds the lease (I1).
   */
  startJoined(request: JoinStart): Promise<Outcome<JoinedProcess>>;
  /**
   * Lists the running joined processes, including those of an earlier daemon. Throws if one's status is unknown (I10).
   */
  joined(activation: string): Promise<readonly JoinedProcess[]>;
  /**
   * Stops all joined processes and then runs `act`, blocking new joins meanwhile. `act` runs only if all are proven
   * gone.
   */
  withoutJoined<T>(activation: string, graceMs: number, act: () => Promise<T>): Promise<Evidence<T>>;
}
