/** The log of one process of one launch. The main process is called `main`. */
export interface LogName {
  readonly activation: string;
  readonly process: string;
  /** Set if the target has several replicas. */
  readonly replica?: number;
  readonly scaledAway?: true;
}

export interface LogRequest {
  /** The logs whose existing lines to return. */
  readonly logs: readonly LogName[];
  /** The maximum number of lines from the end of each log. */
  readonly lines: number | null;
  /** Only lines that may have been written at this time or later. */
  readonly sinceMs: number | null;
  /** Selects the logs to follow, including future ones. With `null`, reading stops at the current end. */
  readonly follows: ((log: LogName) => boolean) | null;
}

/** A line that was completed between two wall-clock times. */
export interface TimedLine extends LogName {
  readonly line: string;
  readonly fromMs: number;
  readonly toMs: number;
}

/** Reads the logs of targets, with all bound secrets redacted (F30). */
export interface LogReader {
  tail(target: string, activation: string, lines: number): Promise<readonly string[]>;
  /** Every log that is kept, in the order of the launches. */
  list(target: string): Promise<readonly LogName[]>;
  /** Yields the existing lines by time, then `end`, then new lines until `signal` aborts. */
  read(target: string, asked: LogRequest, signal: AbortSignal): AsyncIterable<TimedLine | 'end'>;
}

/** Names the file to which a build writes while it runs. Earlier versions would take a `.log` for a launch. */
export const BUILD_OUTPUT = { prefix: 'build-', extension: '.out' } as const;

export const isBuildOutput = ({ activation }: LogName): boolean => activation.startsWith(BUILD_OUTPUT.prefix);
