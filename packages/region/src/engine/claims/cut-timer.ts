import type { Claim } from '../../model/claim.ts';

/** Times one move, from the stop here to the admission at the new home, without comparing two machines' clocks. */
export class CutTimer {
  readonly stamp: number;
  readonly #leftMs: number;
  #takenMs: number | null = null;

  constructor(stamp: number, nowMs: number) {
    this.stamp = stamp;
    this.#leftMs = nowMs;
  }

  /**
   * How long a move held requests, once the claim shows that it has ended. If the new home did not report its arrival
   * time, this counts until now.
   */
  read(claim: Pick<Claim, 'stamp' | 'settled' | 'arrivalMs'>, nowMs: number): number | null {
    if (claim.stamp <= this.stamp) return null;
    this.#takenMs ??= nowMs;
    if (!claim.settled) return null;
    const arrivalMs = claim.stamp === this.stamp + 1 ? (claim.arrivalMs ?? null) : null;
    return Math.min(nowMs, arrivalMs === null ? nowMs : this.#takenMs + arrivalMs) - this.#leftMs;
  }
}
