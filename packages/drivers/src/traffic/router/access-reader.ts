import { type FileHandle, open, stat } from 'node:fs/promises';
import { pause, type Timers } from '@idunn/kernel';
import { type AccessRecord, parseAccessLine } from '@idunn/router';

export type { AccessRecord };

const CHUNK_BYTES = 65_536;
const FOLLOW_MS = 250;

export interface AccessChoice {
  /** Return only this many of the last existing lines. */
  readonly lines?: number | undefined;
  readonly since?: number | undefined;
  readonly follow?: boolean | undefined;
}

/** The requests in order of completion, in batches. One `end` follows the existing entries. */
export type AccessBatches = AsyncIterable<readonly AccessRecord[] | 'end'>;

export interface AccessSource {
  readonly files: readonly [current: string, earlier: string];
  readonly timers: Timers;
}

/** An open file, and the beginning of a line whose end is not written yet. */
interface Reading {
  readonly file: FileHandle;
  rest: string;
  position: number;
  /** The file's size when the reading began. */
  size: number;
}

export async function* readAccessLog(
  { files: [current, earlier], timers }: AccessSource,
  { lines: last, since = 0, follow = false }: AccessChoice,
  signal: AbortSignal,
): AccessBatches {
  const records = (lines: readonly string[]): AccessRecord[] =>
    lines.map(parseAccessLine).filter((one) => one !== null);
  let live = await opened(current);
  let before: Reading | null = null;
  try {
    before = await opened(earlier);
    // Between the two opens, the current file may have become the earlier one.
    const isOne = live !== null && (await before?.file.stat())?.ino === (await live.file.stat()).ino;
    const readings = [isOne ? null : before, live].filter((one) => one !== null);
    // Note the sizes now, so that lines appended later do not count among the last lines.
    for (const reading of readings) reading.size = (await reading.file.stat()).size;
    if (last !== undefined) await skipToLast(readings, last);
    for (const reading of readings) {
      for await (const lines of linesOf(reading, signal, reading.size)) {
        yield records(lines).filter(({ atMs }) => atMs >= since);
      }
    }
    yield 'end';
    if (!follow) return;
    while (!signal.aborted) {
      await pause(timers, FOLLOW_MS);
      // Check the name before reading. A rotated file gets no more lines, so none is missed.
      const named = await stat(current).catch(() => null);
      for await (const lines of linesOf(live, signal)) yield records(lines);
      if (named === null || named.ino === (await live?.file.stat())?.ino) continue;
      await live?.file.close();
      live = await opened(current);
    }
  } finally {
    await Promise.all([live?.file.close(), before?.file.close()]);
  }
}

/**
 * Redacts only the paths, so that a numeric secret does not erase a time or a size. `redact` receives several paths at
 * once, one per line. If it returns a different number of lines, it has failed and no path is shown.
 * `isNew` is set for requests that were logged after the reading began.
 */
export async function* redactPaths(
  log: AccessBatches,
  redact: (text: string, isNew: boolean) => Promise<string>,
): AccessBatches {
  let isNew = false;
  for await (const read of log) {
    isNew ||= read === 'end';
    if (read === 'end') yield read;
    if (read === 'end' || read.length === 0) continue;
    const text = read.map((one) => ('path' in one ? one.path : '')).join('\n');
    const redacted = await redact(text, isNew);
    if (redacted === text) {
      yield read;
      continue;
    }
    const paths = redacted.split('\n');
    const shown = paths.length === read.length ? paths : [];
    yield read.map((one, at) => ('path' in one ? { ...one, path: shown[at] ?? '-' } : one));
  }
}

async function opened(path: string): Promise<Reading | null> {
  try {
    return { file: await open(path), rest: '', position: 0, size: 0 };
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code === 'ENOENT') return null;
    throw error;
  }
}

/** Moves the readings to the beginning of the last `count` whole lines, so that a long log is not read for its end. */
async function skipToLast(readings: readonly Reading[], count: number): Promise<void> {
  const chunk = Buffer.allocUnsafe(CHUNK_BYTES);
  let left = count;
  for (const reading of readings.toReversed()) {
    // Counted from the end, the first line break closes the last line. Each further break marks the start of a line.
    let ends = 0;
    for (let end = reading.size; end > 0 && ends <= left; end -= CHUNK_BYTES) {
      const from = Math.max(0, end - CHUNK_BYTES);
      let { bytesRead: at } = await reading.file.read(chunk, 0, end - from, from);
      while (at > 0 && ends <= left) {
        at = chunk.lastIndexOf(0x0a, at - 1);
        if (at !== -1 && ++ends > left) reading.position = from + at + 1;
      }
    }
    left = Math.max(0, left - ends);
  }
}

/** Reads from where the last call stopped to `end`, or to the end of the file. */
async function* linesOf(
  reading: Reading | null,
  signal: AbortSignal,
  end: number = Number.POSITIVE_INFINITY,
): AsyncGenerator<string[]> {
  if (reading === null) return;
  const chunk = Buffer.allocUnsafe(CHUNK_BYTES);
  while (!signal.aborted) {
    const length = Math.min(CHUNK_BYTES, end - reading.position);
    const { bytesRead } = await reading.file.read(chunk, 0, length, reading.position);
    if (bytesRead === 0) return;
    reading.position += bytesRead;
    const lines = (reading.rest + chunk.toString('latin1', 0, bytesRead)).split('\n');
    reading.rest = lines.pop() ?? '';
    yield lines;
  }
}
