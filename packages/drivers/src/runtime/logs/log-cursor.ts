import type { Stats } from 'node:fs';
import { open, stat } from 'node:fs/promises';
import { type LogSpan, spanAfter, spansOf } from '../activations/log-times.ts';
import type { LogName, TimedLine } from './port.ts';

const READ_BYTES = 65_536;
/** A longer line is omitted, because cutting it could expose part of a secret (F30). */
export const LINE_LIMIT_BYTES = 65_536;
export const TOO_LONG = '[a line of more than 64 KiB is left out]';

/** Where reading starts. If both are set, the later position wins. */
export interface Start {
  readonly lines: number | null;
  readonly sinceMs: number | null;
}

/** Reads one log across its rotated files. Text is held as latin1, because a read may end inside a UTF-8 character. */
export class LogCursor {
  readonly #name: LogName;
  readonly #path: string;
  readonly #redact: (text: string) => Promise<string>;
  readonly #follows: boolean;
  /** Where to resume if the file is replaced by rotation or redaction. */
  #start: Start;
  /** The number of the rotated file; 0 is the log itself. */
  #age = 0;
  #offset = 0;
  #file: { readonly inode: number; spans: readonly LogSpan[] | null } | null = null;
  #rest = '';

  constructor(name: LogName, path: string, redact: (text: string) => Promise<string>, start: Start, follows: boolean) {
    this.#name = name;
    this.#path = path;
    this.#redact = redact;
    this.#start = start;
    this.#follows = follows;
  }

  /** The next lines, or none at the end of the log. When following, it returns only whole lines. */
  async next(): Promise<readonly TimedLine[]> {
    for (;;) {
      if (this.#file === null) await this.#seek();
      const path = this.#pathOf(this.#age);
      const stats = await statsOf(path);
      if (stats === null || this.#file === null) return [];
      if (stats.ino !== this.#file.inode) this.#file = null;
      else if (stats.size < this.#offset) await this.#rotated();
      else if (stats.size > this.#offset) {
        const lines = await this.#read(path, stats, this.#file);
        if (lines.length > 0) return lines;
      } else if (this.#age > 0) await this.#open(this.#age - 1, 0);
      else return [];
    }
  }

  #pathOf(age: number): string {
    return age === 0 ? this.#path : `${this.#path}.${age}`;
  }

  async #open(age: number, offset: number): Promise<void> {
    this.#age = age;
    this.#offset = offset;
    this.#file = { inode: (await statsOf(this.#pathOf(age)))?.ino ?? 0, spans: null };
  }

  /** Handles a rotation. Unread bytes are in the rotated copy, unless only the log's end was copied. */
  async #rotated(): Promise<void> {
    const before = (await bytesOf(this.#pathOf(1), this.#offset - this.#rest.length - 1, this.#offset)) ?? '';
    if (before === `\n${this.#rest}`) return this.#open(1, this.#offset);
    this.#rest = '';
    return this.#open(0, 0);
  }

  /** Finds where reading starts, going back from the log itself through its rotated files. */
  async #seek(): Promise<void> {
    const { lines, sinceMs } = this.#start;
    this.#rest = '';
    let breaks = lines === null ? null : lines + 1;
    for (let age = 0; ; age += 1) {
      const path = this.#pathOf(age);
      const stats = await statsOf(path);
      if (stats === null) return age === 0 ? undefined : this.#open(age - 1, 0);
      // A last line without a line break counts as a line, unless the log is followed.
      const isOpenEnded = age === 0 && !this.#follows && (await bytesOf(path, stats.size - 1, stats.size)) !== '\n';
      if (breaks !== null && isOpenEnded && stats.size > 0) breaks -= 1;
      const byLines = breaks === null ? null : await backOver(path, stats.size, breaks);
      const older = sinceMs === null ? 0 : endBefore(spansOf(path, stats), sinceMs);
      const offset = Math.max(byLines?.offset ?? 0, (await backOver(path, older, 1)).offset);
      if (offset > 0) return this.#open(age, offset);
      breaks = byLines?.left ?? null;
    }
  }

  async #read(path: string, stats: Stats, file: { spans: readonly LogSpan[] | null }): Promise<readonly TimedLine[]> {
    file.spans ??= spansOf(path, stats);
    const bytes = (await bytesOf(path, this.#offset, Math.min(stats.size, this.#offset + READ_BYTES))) ?? '';
    const isAtEnd = this.#age === 0 && this.#offset + bytes.length === stats.size;
    const parts = (this.#rest + bytes).split('\n');
    let end = this.#offset - this.#rest.length;
    const rest = parts.pop() ?? '';
    if (isAtEnd && !this.#follows && rest !== '') parts.push(rest);
    this.#offset += bytes.length;
    this.#rest = rest.slice(0, LINE_LIMIT_BYTES + 1);

    const texts = await this.#redacted(parts.map((part) => (part.length > LINE_LIMIT_BYTES ? TOO_LONG : utf8(part))));
    // If the file was replaced meanwhile, drop these lines. Secrets are deleted only after such a replacement, so an
    // unchanged inode proves that the redaction above knew them all.
    if ((await statsOf(path))?.ino !== stats.ino) return [];

    const spans = [...file.spans, ...file.spans.slice(-1).map((last) => spanAfter(last, stats))];
    let at = 0;
    const lines = parts.flatMap((part, index) => {
      end = Math.min(end + part.length + 1, stats.size);
      while (at < spans.length - 1 && (spans[at]?.end ?? 0) < end) at += 1;
      const { fromMs = 0, toMs = 0 } = spans[at] ?? {};
      const line = texts[index];
      return line === undefined ? [] : [{ ...this.#name, line, fromMs, toMs }];
    });
    const last = lines.at(-1);
    if (last !== undefined) this.#start = { lines: null, sinceMs: last.toMs + (isAtEnd ? 1 : 0) };
    return lines;
  }

  /**
   * Redacts the lines, and keeps their number. A multi-line secret collapses into one line, so the result is padded
   * with `undefined`. The padding is at the front, so that no line gets too early a time.
   */
  async #redacted(lines: readonly string[]): Promise<readonly (string | undefined)[]> {
    if (lines.length === 0) return [];
    const clean = (await this.#redact(lines.join('\n'))).split('\n');
    return [...Array.from({ length: Math.max(0, lines.length - clean.length) }, () => undefined), ...clean];
  }
}

/** The end offset of the bytes known to be older than `sinceMs`. */
function endBefore(spans: readonly LogSpan[], sinceMs: number): number {
  const first = spans.findIndex(({ toMs }) => toMs >= sinceMs);
  return (first === -1 ? spans.at(-1) : spans[first - 1])?.end ?? 0;
}

/**
 * The offset after the `breaks`-th line break before `end`. `left` counts the breaks still missing at the start of the
 * file.
 */
async function backOver(path: string, end: number, breaks: number): Promise<{ offset: number; left: number }> {
  let left = breaks;
  if (left === 0) return { offset: end, left };
  for (let to = end; to > 0; to -= READ_BYTES) {
    const from = Math.max(0, to - READ_BYTES);
    const text = (await bytesOf(path, from, to)) ?? '';
    for (let at = text.length - 1; at >= 0; at -= 1) {
      if (text[at] === '\n') left -= 1;
      if (left === 0) return { offset: from + at + 1, left };
    }
  }
  return { offset: 0, left };
}

const utf8 = (bytes: string): string => Buffer.from(bytes, 'latin1').toString('utf8');

export const statsOf = (path: string): Promise<Stats | null> => stat(path).catch(absent);

export async function bytesOf(path: string, from: number, to: number): Promise<string | null> {
  const file = from < 0 ? null : await open(path, 'r').catch(absent);
  if (file === null) return null;
  try {
    const { buffer, bytesRead } = await file.read(Buffer.alloc(to - from), 0, to - from, from);
    return buffer.toString('latin1', 0, bytesRead);
  } finally {
    await file.close();
  }
}

export function absent(error: unknown): null {
  if (error instanceof Error && 'code' in error && error.code === 'ENOENT') return null;
  throw error;
}
