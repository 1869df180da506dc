import { mkdir, open, rename } from 'node:fs/promises';
import type { Clock, Timers } from '@idunn/kernel';
import { NO_BYTES } from '../http/input.ts';
import { type Log, whereOf } from '../log.ts';
import { accessFiles } from './format.ts';

export const ACCESS_LIMITS = {
  /** A file that exceeds this size is rotated, replacing the previous one. */
  fileBytes: 8 * 1_048_576,
  /** The buffer limit across all targets. While it is reached, further lines are dropped and counted. */
  waitingBytes: 1_048_576,
  /** Lines are written once this many bytes are buffered, or after this delay. */
  batchBytes: 65_536,
  batchMs: 200,
};

export interface AccessLogOptions {
  readonly directory: string;
  readonly clock: Pick<Clock, 'wallMs'>;
  readonly timers: Timers;
  readonly log: Log;
  readonly limits?: typeof ACCESS_LIMITS;
}

/** The lines are kept as bytes: as strings they would keep the head of each request in memory. */
interface Waiting {
  bytes: Buffer;
  length: number;
  lines: number;
  dropped: number;
}

function append(waiting: Waiting, line: string): void {
  const length = waiting.length + line.length;
  if (length > waiting.bytes.length) waiting.bytes = Buffer.concat([waiting.bytes], 2 * length);
  waiting.bytes.write(line, waiting.length, 'latin1');
  waiting.length = length;
}

/**
 * The access logs of all targets. Requests never wait for them. Only one write runs at a time, so a hung disk blocks
 * one thread of the pool and leaves the others for saving the router's state.
 */
export class AccessLog {
  readonly #options: AccessLogOptions;
  readonly #limits: typeof ACCESS_LIMITS;
  #waiting = new Map<string, Waiting>();
  #bytes = 0;
  #withdrawTimer: (() => void) | null = null;
  #writing: Promise<void> | null = null;
  #isFailing = false;

  constructor(options: AccessLogOptions) {
    this.#options = options;
    this.#limits = options.limits ?? ACCESS_LIMITS;
  }

  /** `line` is ASCII and includes its newline. */
  add(target: string, line: string): void {
    const waiting = this.#of(target);
    if (this.#bytes >= this.#limits.waitingBytes) {
      waiting.dropped++;
      return;
    }
    append(waiting, line);
    waiting.lines++;
    this.#bytes += line.length;
    this.#schedule();
  }

  /** Resolves once every line that was added is written, or has failed. */
  async flush(): Promise<void> {
    await this.#writing;
    await (this.#writing ?? this.#write());
  }

  #of(target: string): Waiting {
    const known = this.#waiting.get(target);
    if (known !== undefined) return known;
    const waiting = { bytes: NO_BYTES, length: 0, lines: 0, dropped: 0 };
    this.#waiting.set(target, waiting);
    return waiting;
  }

  #schedule(): void {
    if (this.#writing !== null || this.#bytes === 0) return;
    if (this.#bytes >= this.#limits.batchBytes) void this.#write();
    else this.#withdrawTimer ??= this.#options.timers.after(this.#limits.batchMs, () => void this.#write());
  }

  #write(): Promise<void> {
    this.#withdrawTimer?.();
    this.#withdrawTimer = null;
    const batch = this.#waiting;
    this.#waiting = new Map();
    this.#bytes = 0;
    this.#writing = this.#writeAll(batch).finally(() => {
      this.#writing = null;
      this.#schedule();
    });
    return this.#writing;
  }

  async #writeAll(batch: ReadonlyMap<string, Waiting>): Promise<void> {
    const { clock, log } = this.#options;
    const atMs = Math.trunc(clock.wallMs());
    for (const [target, waiting] of batch) {
      const { lines, dropped } = waiting;
      if (dropped > 0) append(waiting, `${atMs}\tdropped ${dropped}\n`);
      try {
        await this.#append(target, waiting.bytes.subarray(0, waiting.length));
        this.#isFailing = false;
      } catch (error) {
        if (!this.#isFailing) log.write('access-log-not-written', { target, error: whereOf(error) });
        this.#isFailing = true;
        this.#of(target).dropped += lines + dropped;
      }
    }
  }

  /** Opens the file for each batch, because a successor also writes it for a while and a removal deletes it. */
  async #append(target: string, bytes: Buffer): Promise<void> {
    const { directory } = this.#options;
    const [current, earlier] = accessFiles(directory, target);
    const file = await open(current, 'a', 0o600).catch(async () => {
      await mkdir(directory, { recursive: true, mode: 0o700 });
      return open(current, 'a', 0o600);
    });
    try {
      await file.appendFile(bytes);
      if ((await file.stat()).size >= this.#limits.fileBytes) await rename(current, earlier);
    } finally {
      await file.close();
    }
  }
}
