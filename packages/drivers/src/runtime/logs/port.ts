/** The log of one process of one launch. The main process is called `main`. */
export interface LogName {
  readonly activation: string;
  readonly process: string;
  /** Where the target has several. */
  readonly replica?: number;
  readonly scaledAway?: true;
}

export interface LogRequest {
  /** The logs whose lines so far are wanted. */
  readonly logs: readonly LogName[];
  /** Of each, at most so many lines from the end. */
  readonly lines: number | null;
  /** Only lines that may have been written at this time or later. */
  readonly sinceMs: number | null;
  /** The logs, also later ones, whose new lines are wanted; `null`: the reading ends with what is there. */
  readonly follows: ((log: LogName) => boolean) | null;
}

/** A line that was ended between two times of the wall clock. */
export interface TimedLine extends LogName {
  readonly line: string;
  readonly fromMs: number;
  readonly toMs: number;
}

/** The logs of targets, with everything that was bound as a secret taken out (F30). */
export interface LogReader {
  tail(target: string, activation: string, lines: number): Promise<readonly string[]>;
  /** Every log that is kept, in the order of the launches. */
  list(target: string): Promise<readonly LogName[]>;
  /** The lines so far in the order of their times, then `end`, then what is followed until `signal` aborts. */
  read(target: string, asked: LogRequest, signal: AbortSignal): AsyncIterable<TimedLine | 'end'>;
}
