/** Random background faults, which last until the faults stop. Probabilities are per request. */
export interface BackgroundFaults {
  /** The answer of the bucket is lost. */
  readonly lost: number;
  /** A write lands after its writer has given up on it, or has died. */
  readonly late: number;
  /** The bucket takes up to 3 s. */
  readonly slow: number;
  /** A port of the machine itself refuses, or its record store loses an answer or is full. */
  readonly refused: number;
  /** Whether a copier goes on when its daemon dies. */
  readonly copiersOutlive: boolean;
  /** How long the first full copy under a stamp takes. */
  readonly firstCopyMs: number;
  /**
   * The data is copied in rounds, as a Compose project's is: this often, and at once if somebody waits. No round runs
   * by itself under a pin, and the copy carries no mark.
   */
  readonly roundMs?: number;
  /** The wall clocks of two machines differ by at most this. */
  readonly skewMs: number;
}
