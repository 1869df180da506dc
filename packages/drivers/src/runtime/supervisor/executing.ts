import type { Readable } from 'node:stream';
import type { LaunchRequest } from '@idunn/authority';
import type { Outcome } from '@idunn/kernel';

export interface WindowSize {
  readonly columns: number;
  readonly rows: number;
}

/** An operator's command, to run in the same environment as a running activation's program. */
export interface ExecOrders extends Omit<LaunchRequest, 'requestId' | 'start'> {
  /** The id of this run. It is a valid path segment. */
  readonly run: string;
  /** Empty for a shell. */
  readonly command: readonly string[];
  /** Names a container of a Compose project. A command there may always write, and joins no activation. */
  readonly container?: string;
  /** Runs the machine's client of the state's server, such as psql. `command` then has its arguments. */
  readonly psql?: true;
  /** If true, the command joins the activation and may write. Otherwise the state is read-only. */
  readonly withLease: boolean;
  /** `type` is the value of `TERM`. */
  readonly terminal: (WindowSize & { readonly type: string }) | null;
}

/**
 * Why Idunn stopped a command: its activation lost the lease, was stopped or died, or the caller or daemon went away.
 */
export type ExecCause =
  'fenced' | 'service-stopped' | 'service-died' | 'caller-gone' | 'daemon-stopped' | 'connection-lost';

export interface ExecEnd {
  /** A signal is reported as 128 plus its number, as a shell does. `null` if the exit is unknown. */
  readonly exitCode: number | null;
  readonly cause: ExecCause | null;
}

/** The daemon's ends of a command's standard streams. */
export interface ExecStreams {
  /** False also if a terminal was requested but this Node cannot create one. */
  readonly hasTerminal: boolean;
  readonly stdout: Readable;
  /** `null` on a terminal, which has one output. */
  readonly stderr: Readable | null;
  /** Resolves when the bytes are written; false if the command has closed its input. */
  write(bytes: Buffer): Promise<boolean>;
  endInput(): void;
  resize(size: WindowSize): void;
}

export interface RunningExec extends ExecStreams {
  /** Signals the command's process group, as a terminal would. */
  signal(name: NodeJS.Signals): void;
  end(cause: ExecCause): void;
  /** Resolves when Idunn begins to stop the command; never if it exits by itself. */
  readonly ending: Promise<ExecCause>;
  /** Resolves once the command and whatever it started are gone. */
  readonly ended: Promise<ExecEnd>;
}

/** Needed for `idunn exec`. */
export interface Executing {
  /** Starts a command. It is killed when its activation or this daemon ends. */
  startExec(request: ExecOrders): Promise<Outcome<RunningExec>>;
  /** Kills what remains of a command that an earlier daemon started. Throws if a process survives. */
  clearExec(run: string, activation: string): Promise<void>;
}
