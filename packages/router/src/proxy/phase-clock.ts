/** How long a connection has been in its phase, as sweeps see it: a request reads no clock and sets no timer. */
export class PhaseClock {
  #phase: string | null = null;
  #sinceMs = 0;

  /** Something happened. Without this a busy connection that each sweep finds idle would look idle all along. */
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
