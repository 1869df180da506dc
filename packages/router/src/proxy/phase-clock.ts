/**
 * How long a connection has been in its phase, measured by the periodic checks. So a request reads no clock and sets no
 * timer.
 */
export class PhaseClock {
  #phase: string | null = null;
  #sinceMs = 0;

  /**
   * Call this on activity. Otherwise a busy connection that happens to be idle at each periodic check would time out.
   */
  restart(): void {
    this.#phase = null;
  }

  elapsedMs(phase: string, nowMs: number): number {
    if (phase !== this.#phase) {
      this.#phase = phase;
      this.#sinceMs = nowMs;
    }
    return nowMs - this.#sinceMs;
  }
}
