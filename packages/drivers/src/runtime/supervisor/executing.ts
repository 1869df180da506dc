import type { Readable } from 'node:stream';
import type { LaunchRequest } from '@idunn/authority';
import type { Outcome } from '@idunn/kernel';

export interface WindowSize {
  readonly columns: number;
  readonly rows: number;
}

/** An operator's command, to be run as the program of a living activation is. */
export interface ExecOrders extends Omit<LaunchRequest, 'requestId' | 'start'> {
  /** Its id: one path segment. */
  readonly run: string;
  /** Empty for a shell. */
  readonly command: readonly string[];
  /** It joins the activation's tree and may write; otherwise the state is read-only. */
  readonly withLease: boolean;
  /** `type` is the value of `TERM`. */
  readonly terminal: (WindowSize & { readonly type: string }) | null;
}

/** Why Idunn ended a command: its activation lost the lease, was stopped or died, or nobody listens any more. */
export type ExecCause =
  | 'fenced'
  | 'service-stopped'
  | 'service-died'
  | 'caller-gone'
  | 'daemon-stopped'
  | 'connection-lost';

export interface ExecEnd {
  /** As a shell reports it: 128 and the number of a signal. `null` if nobody was told. */
  readonly exitCode: number | null;
  readonly cause: ExecCause | null;
}

/** The daemon's ends of a command's standard streams. */
export interface ExecStreams {
  /** False where one was asked for and this runtime cannot make it. */
  readonly hasTerminal: boolean;
  readonly stdout: Readable;
  /** `null` on a terminal, which has one output. */
  readonly stderr: Readable | null;
  /** Resolves when the bytes are taken; false if the command takes no more. */
  write(bytes: Buffer): Promise<boolean>;
  endInput(): void;
  resize(size: WindowSize): void;
}

export interface RunningExec extends ExecStreams {
  /** To the command's process group, as a terminal would. */
  signal(name: NodeJS.Signals): void;
  end(cause: ExecCause): void;
  /** Resolves as soon as Idunn begins to end it; never if it exits by itself. */
  readonly ending: Promise<ExecCause>;
  /** Resolves once the command and whatever it started are gone. */
  readonly ended: Promise<ExecEnd>;
}

/** Needed for `idunn exec`. */
export interface Executing {
  /** The command ends with its activation, and with this daemon. */
  startExec(request: ExecOrders): Promise<Outcome<RunningExec>>;
  /** Ends what is left of a command of an earlier daemon. Throws if something outlives that. */
  clearExec(run: string, activation: string): Promise<void>;
}
