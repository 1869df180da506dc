import type { Marks } from '../../decisions/steps/evidence.ts';

/** Maximum number of first writes kept. Only those of the current handover are used. */
const FIRST_WRITES_LIMIT = 32;

/** Each activation's first write under an epoch, as signed by the program. Keeps only the newest. */
export class FirstWrites {
  readonly #kept = new Map<string, Marks['firstWrites'][string]>();
  /** The snapshot passed to decisions. It is replaced, never mutated. */
  shown: Marks['firstWrites'] = {};

  take(activation: string, first: Marks['firstWrites'][string]): void {
    this.#kept.delete(activation);
    this.#kept.set(activation, first);
    const oldest = this.#kept.keys().next();
    if (this.#kept.size > FIRST_WRITES_LIMIT && oldest.done !== true) this.#kept.delete(oldest.value);
    this.shown = Object.fromEntries(this.#kept);
  }
}
