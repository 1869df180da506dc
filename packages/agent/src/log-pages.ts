// Serves a target's log to the daemon in numbered pages, one page for each call.

import type { LogReader, TimedLine } from '@idunn/drivers';
import { type Outcome, ok, refusal, refused, type Timers, within } from '@idunn/kernel';
import { LOG_PAGE_BYTES, type LogPage, type LogReading, type UpkeepPort } from '@idunn/machine';

const READINGS_LIMIT = 32;
/** A page is sent if no further line arrives within this time. */
const GATHER_MS = 20;
/** An idle log returns an empty page after this time, so that a disconnected reader is noticed. */
const QUIET_MS = 20_000;
/** A log read is closed if nobody requests a page for this long. */
const ABANDONED_MS = 120_000;
/** Size overhead per line, in addition to its text. */
const LINE_BYTES = 160;

/** One log read, split into pages. Keeps the last page, because its reply may be lost. */
class Reading {
  readonly #stop = new AbortController();
  readonly #lines: AsyncIterator<TimedLine | 'end'>;
  readonly #timers: Timers;
  #next: Promise<IteratorResult<TimedLine | 'end'>> | null = null;
  #last: { readonly number: number; readonly page: Promise<LogPage> } | null = null;
  /** Cancels the timer that closes an abandoned read. */
  withdraw = (): void => undefined;

  constructor(reader: LogReader, timers: Timers, target: string, options: LogReading) {
    const request = { ...options, follows: options.follows ? () => true : null };
    this.#lines = reader.read(target, request, this.#stop.signal)[Symbol.asyncIterator]();
    this.#timers = timers;
  }

  /** Returns the next page, or the last page again. Any other page number gives `null`. */
  page(number: number): Promise<LogPage> | null {
    if (number === (this.#last?.number ?? -1) + 1) this.#last = { number, page: this.#fill() };
    return number === this.#last?.number ? this.#last.page : null;
  }

  close(): void {
    this.withdraw();
    this.#stop.abort();
  }

  async #fill(): Promise<LogPage> {
    const lines: (TimedLine | 'end')[] = [];
    for (let bytes = 0; ; this.#next = null) {
      this.#next ??= this.#lines.next();
      const read = await within(this.#timers, lines.length === 0 ? QUIET_MS : GATHER_MS, this.#next);
      if (read === 'late' || read.done === true) return { lines, isLast: read !== 'late' };
      bytes += LINE_BYTES + (read.value === 'end' ? 0 : Buffer.byteLength(JSON.stringify(read.value.line)));
      // The line that does not fit stays in `#next`, and begins the next page.
      if (bytes > LOG_PAGE_BYTES && lines.length > 0) return { lines, isLast: false };
      lines.push(read.value);
    }
  }
}

export function logPages(reader: LogReader, timers: Timers): UpkeepPort['logPage'] {
  const readings = new Map<string, Reading>();
  const logAbsent = (reason: string): Outcome<never> =>
    refused(refusal('log-absent', reason, { remedy: 'Run idunn logs again.' }));
  return async (target, options, number, signal) => {
    const id = `${target} ${options.id}`;
    if (!readings.has(id) && number === 0) {
      // Evict the least recently used read. Its reader has usually gone.
      const [oldest] = readings.size < READINGS_LIMIT ? [] : readings;
      oldest?.[1].close();
      readings.delete(oldest?.[0] ?? '');
    }

    const reading = readings.get(id) ?? (number === 0 ? new Reading(reader, timers, target, options) : null);
    const page = reading?.page(number) ?? null;
    if (reading === null || page === null)
      return logAbsent(`The agent no longer has this reading of the logs of ${target}.`);
    const close = (): void => {
      reading.close();
      readings.delete(id);
    };

    // Inserting the read again moves it to the end of the map, as the most recently used.
    readings.delete(id);
    readings.set(id, reading);
    reading.withdraw();
    reading.withdraw = timers.after(ABANDONED_MS, close);
    signal.addEventListener('abort', close, { once: true });

    try {
      const filled = await page;
      if (!readings.has(id)) return logAbsent(`The agent has ended this reading of the logs of ${target}.`);
      // Safe to close now, because the connection keeps each reply until it is delivered.
      if (filled.isLast) close();
      return ok(filled);
    } finally {
      signal.removeEventListener('abort', close);
    }
  };
}
