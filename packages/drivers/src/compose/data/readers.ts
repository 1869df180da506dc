import { type Outcome, Turns } from '@idunn/kernel';

/** Lets long work read a copy, and short work interrupt it. Each key names one copy. */
export class CopyReaders {
  readonly #turns = new Turns();
  /** The readers that run or wait, with their keys. */
  readonly #readers = new Map<AbortController, string>();

  /** Runs `work`, and starts it again after each interruption. */
  async read<T>(
    key: string,
    signal: AbortSignal,
    work: (signal: AbortSignal) => Promise<Outcome<T>>,
  ): Promise<Outcome<T>> {
    for (;;) {
      const reader = new AbortController();
      this.#readers.set(reader, key);
      const outcome = await this.#turns
        .take(key, async () => (reader.signal.aborted ? null : work(AbortSignal.any([signal, reader.signal]))))
        .finally(() => this.#readers.delete(reader));
      if (outcome !== null && (outcome.ok || signal.aborted || !reader.signal.aborted)) return outcome;
    }
  }

  /** Aborts the readers, and runs `work` before they start again. */
  interrupt<T>(key: string, work: () => Promise<T>): Promise<T> {
    for (const [reader, read] of this.#readers) if (read === key) reader.abort();
    return this.#turns.take(key, work);
  }
}
