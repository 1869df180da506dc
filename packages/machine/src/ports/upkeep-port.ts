import type { HostUpkeep } from '@idunn/host';
import type { Outcome } from '@idunn/kernel';

export type { AttendedProgram, ReleaseFindings, TargetFiles } from '@idunn/host';

/** The most text in one page of a log. */
export const LOG_PAGE_BYTES = 65_536;

export interface KeptLog {
  readonly activation: string;
  readonly process: string;
}

export interface LogReading {
  /** Chosen by the reader; the same for all its pages. */
  readonly id: string;
  readonly logs: readonly KeptLog[];
  readonly lines: number | null;
  readonly sinceMs: number | null;
  /** If true, new lines of all the target's logs follow after `end`. */
  readonly follows: boolean;
}

/** `end` marks the end of the existing lines. A followed log returns empty pages while it is idle. */
export interface LogPage {
  readonly lines: readonly ((KeptLog & { line: string; fromMs: number; toMs: number }) | 'end')[];
  readonly isLast: boolean;
}

/** The host's upkeep port as it is carried over the connection, where logs are read in pages. */
export interface UpkeepPort extends HostUpkeep {
  logs(target: string): Promise<readonly KeptLog[]>;
  /**
   * Pages are numbered from 0, and only the last or the next page is available. Secrets are redacted on the machine
   * (F30).
   */
  logPage(target: string, reading: LogReading, page: number, signal: AbortSignal): Promise<Outcome<LogPage>>;
}
