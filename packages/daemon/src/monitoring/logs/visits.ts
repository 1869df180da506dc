import type { AccessRecord } from '@idunn/drivers';

/** The number of requests that are read from the end of the access log, and of visits that are remembered. */
export const VISITS_LIMIT = 10_000;
/** An access log with fewer lines than this has never been rotated. */
const WHOLE_LOG_LINES = 2_000;

/** When visitors asked for some paths, according to the access log. The router never logs Idunn's own checks. */
export class Visits {
  readonly #paths: ReadonlySet<string>;
  /** The visits, ordered by the time at which they ended. */
  readonly #visits: { readonly fromMs: number; readonly toMs: number }[] = [];
  #longestMs = 0;
  #knownSinceMs = Number.NEGATIVE_INFINITY;

  constructor(paths: readonly string[]) {
    this.#paths = new Set(paths.map(withoutEnd));
  }

  /** Resolves when the existing lines are read, and goes on reading. */
  follow(log: AsyncIterable<readonly AccessRecord[] | 'end'>): Promise<void> {
    const { promise, resolve } = Promise.withResolvers<void>();
    const lose = (): void => {
      this.#knownSinceMs = Number.POSITIVE_INFINITY;
      resolve();
    };
    void this.#read(log, resolve).then(lose, lose);
    return promise;
  }

  between(fromMs: number, toMs: number): 'some' | 'none' | 'unknown' {
    for (let at = this.#firstEndingAfter(fromMs); ; at += 1) {
      const visit = this.#visits[at];
      if (visit === undefined || visit.toMs - this.#longestMs > toMs) break;
      if (visit.fromMs <= toMs) return 'some';
    }
    return fromMs > this.#knownSinceMs ? 'none' : 'unknown';
  }

  async #read(log: AsyncIterable<readonly AccessRecord[] | 'end'>, onEnd: () => void): Promise<void> {
    let count = 0;
    let firstMs: number | undefined;
    for await (const records of log) {
      if (records === 'end') {
        if (count >= WHOLE_LOG_LINES) this.#forgetUntil(firstMs);
        onEnd();
        continue;
      }
      firstMs ??= records[0]?.atMs;
      count += records.length;
      for (const record of records) this.#add(record);
    }
  }

  #add(record: AccessRecord): void {
    if ('dropped' in record) return this.#forgetUntil(record.atMs);
    if (!this.#paths.has(withoutEnd(record.path))) return;
    this.#longestMs = Math.max(this.#longestMs, record.durationMs);
    this.#visits.push({ fromMs: record.atMs - record.durationMs, toMs: record.atMs });
    if (this.#visits.length > VISITS_LIMIT) this.#forgetUntil(this.#visits.shift()?.toMs);
  }

  #forgetUntil(atMs = 0): void {
    this.#knownSinceMs = Math.max(this.#knownSinceMs, atMs);
  }

  #firstEndingAfter(atMs: number): number {
    let [low, high] = [0, this.#visits.length];
    while (low < high) {
      const middle = Math.floor((low + high) / 2);
      if ((this.#visits[middle]?.toMs ?? atMs) < atMs) low = middle + 1;
      else high = middle;
    }
    return low;
  }
}

/** Removes a last slash and the query, which the access log does not keep. */
const withoutEnd = (path: string): string => path.replace(/\/?(?:\?.*)?$/, '');
