import { NO_BYTES } from '../http/input.ts';
import { LIMITS } from '../limits.ts';
import type { Budget } from './budget.ts';

/** This many pieces are concatenated into one, because each keeps its whole read buffer in memory. */
const MOST_PIECES = 32;

/** The received part of a body, kept within the limits so that it can be sent later or resent. */
export class KeptBody {
  readonly #budget: Budget;
  #pieces: Buffer[] | null = [];
  /** All bytes received, whether kept or not. */
  bytes = 0;
  /** `null` until the body has ended. */
  trailers: string | null = null;

  constructor(budget: Budget) {
    this.#budget = budget;
  }

  /** Whether everything received is still kept. */
  get replayable(): boolean {
    return this.#pieces !== null;
  }

  get content(): Buffer {
    return this.#pieces === null || this.bytes === 0 ? NO_BYTES : Buffer.concat(this.#pieces);
  }

  add(piece: Buffer, trailers: string | null): void {
    if (this.#pieces !== null && piece.length > 0) {
      if (this.bytes + piece.length > LIMITS.keptBodyBytes || !this.#budget.take(piece.length)) this.forget();
      else if (this.#pieces.push(piece) === MOST_PIECES) this.#pieces = [Buffer.concat(this.#pieces)];
    }
    this.bytes += piece.length;
    this.trailers = trailers;
  }

  forget(): void {
    if (this.#pieces !== null) this.#budget.give(this.bytes);
    this.#pieces = null;
  }
}
