import { LINE_LIMIT_BYTES, TOO_LONG } from '../../runtime/logs/log-cursor.ts';

export interface ContainerLine {
  /** Docker's timestamp of the line, in nanoseconds. */
  readonly atNs: bigint;
  readonly text: string;
}

const STAMP = /^(\d{4}-\d\d-\d\dT[\d:]{8})(?:\.(\d{1,9}))?(Z|[+-]\d\d:\d\d) /;
const HEADER_BYTES = 8;
const NS_IN_MS = 1_000_000n;

export const millisecondsOf = (atNs: bigint): number => Number(atNs / NS_IN_MS);
export const nanosecondsOf = (atMs: number): bigint => BigInt(Math.floor(atMs)) * NS_IN_MS;

/** Formats a time for Docker's `since` parameter. */
export const sinceOf = (atNs: bigint): string =>
  String(atNs)
    .padStart(10, '0')
    .replace(/\d{9}$/, '.$&');

/**
 * Turns Docker's timestamped log stream into lines. Docker cuts a long line into parts with the same timestamp. Text is
 * buffered as latin1, because a part may end inside a UTF-8 character.
 */
export class LineDecoder {
  /** The stream of a container with a terminal has no frames. */
  readonly #isFramed: boolean;
  /** The output of an `exec` has no timestamps. Its lines get the time 0. */
  readonly #isStamped: boolean;
  #bytes = Buffer.alloc(0);
  #held = '';
  #lastNs = 0n;

  constructor(isFramed: boolean, isStamped = true) {
    this.#isStamped = isStamped;
    this.#isFramed = isFramed;
  }

  take(chunk: Buffer): ContainerLine[] {
    if (!this.#isFramed) return this.#add(chunk.toString('latin1'));
    const lines: ContainerLine[] = [];
    let bytes = Buffer.concat([this.#bytes, chunk]);
    while (bytes.length >= HEADER_BYTES && bytes.length >= HEADER_BYTES + bytes.readUInt32BE(4)) {
      const end = HEADER_BYTES + bytes.readUInt32BE(4);
      const message = bytes.toString('latin1', HEADER_BYTES, end);
      // A container may stop in the middle of a line, so a different timestamp ends the buffered line.
      if (!this.#held.startsWith(STAMP.exec(message)?.[0] ?? '')) lines.push(...this.end());
      lines.push(...this.#add(message));
      bytes = bytes.subarray(end);
    }
    this.#bytes = bytes;
    return lines;
  }

  /** The last line, if it has no line break. */
  end(): ContainerLine[] {
    return this.#held === '' ? [] : this.#add('\n');
  }

  #add(text: string): ContainerLine[] {
    const lines = (this.#held + text).split('\n');
    this.#held = (lines.pop() ?? '').slice(0, 2 * LINE_LIMIT_BYTES);
    return lines.map((line) => this.#lineOf(line));
  }

  #lineOf(line: string): ContainerLine {
    const [stamp, seconds, fraction = '', zone] = (this.#isStamped ? STAMP.exec(line) : null) ?? [];
    const secondMs = Date.parse(`${seconds}${zone}`);
    if (!Number.isNaN(secondMs)) this.#lastNs = nanosecondsOf(secondMs) + BigInt(fraction.padEnd(9, '0'));
    const bytes = (stamp === undefined ? line : line.replaceAll(stamp, '')).replace(/\r$/, '');
    const text = bytes.length > LINE_LIMIT_BYTES ? TOO_LONG : Buffer.from(bytes, 'latin1').toString('utf8');
    return { atNs: this.#lastNs, text };
  }
}
