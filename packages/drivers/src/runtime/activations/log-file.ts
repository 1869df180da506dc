import { isUtf8 } from 'node:buffer';
import {
  closeSync,
  constants,
  copyFileSync,
  ftruncateSync,
  openSync,
  readSync,
  renameSync,
  statSync,
  writeSync,
} from 'node:fs';
import { open } from 'node:fs/promises';
import { isErrno } from '@idunn/kernel';
import type { SecretValue } from '@idunn/system';
import { spansOf, timesOf, writeSpans } from './log-times.ts';
import { textsOf } from './secret-texts.ts';
import { keptValues, LOGIN_VARIABLE } from './secrets.ts';

/** How many bytes are read from the end of a log to find its last lines. */
const TAIL_BYTES = 65_536;
/** Longest line that is shown, in characters. */
const LINE_CHARACTERS = 2_000;
const CHUNK_BYTES = 262_144;

export interface LogLimits {
  /** Size at which the log is rotated. */
  readonly bytes: number;
  /** Files kept, the current one included. */
  readonly files: number;
}

/** The log and its rotated files, newest first. */
export const logFiles = (log: string, files: number): readonly string[] => [
  log,
  ...Array.from({ length: Math.max(0, files - 1) }, (_, index) => `${log}.${index + 1}`),
];

/**
 * If a log grew to this multiple of its limit between two checks, only its end is copied, to save time and disk space.
 */
const WHOLE_UP_TO = 4;

/**
 * Rotates an oversized log by copy and truncate, because the program keeps appending through its own descriptor. After
 * a flood it keeps only the last whole lines. Returns whether it rotated.
 */
export function rotateIfLarge(log: string, limits: LogLimits): boolean {
  const stats = statSync(log, { throwIfNoEntry: false });
  if (stats === undefined || stats.size <= limits.bytes) return false;
  const { size } = stats;
  const spans = spansOf(log, stats);
  const kept = logFiles(log, limits.files);
  for (let index = kept.length - 1; index > 1; index--) {
    renameIfThere(kept[index - 1] as string, kept[index] as string);
    renameIfThere(timesOf(kept[index - 1] as string), timesOf(kept[index] as string));
  }
  const descriptor = openSync(log, 'r+');
  try {
    const [, first] = kept;
    const most = WHOLE_UP_TO * limits.bytes;
    const from = size > most ? wholeLineAfter(descriptor, size - limits.bytes, size) : 0;
    const isCopied = first !== undefined && from !== null;
    if (isCopied && from > 0) copyFrom(descriptor, first, { flags: 'w', from, most });
    else if (isCopied) {
      copyFileSync(log, first, constants.COPYFILE_FICLONE);
      copyFrom(descriptor, first, { flags: 'a', from: statSync(first).size, most });
    }
    ftruncateSync(descriptor, 0);
    // Write the times after truncating, so that a full disk cannot prevent the truncation.
    writeSpans(log, [{ ...spans[0], toMs: Math.floor(stats.mtimeMs) }]);
    if (isCopied) {
      const shifted = spans.map((span) => ({ ...span, end: span.end - from }));
      writeSpans(first, [spans[0], ...shifted.filter(({ end }) => end > 0)]);
    }
    return true;
  } finally {
    closeSync(descriptor);
  }
}

/**
 * The offset of the first line after `place`, or `null`. A partial line could hold part of a secret, which cannot be
 * redacted.
 */
function wholeLineAfter(log: number, place: number, end: number): number | null {
  const chunk = Buffer.allocUnsafe(CHUNK_BYTES);
  for (let at = place; at < end; at += CHUNK_BYTES) {
    const newline = chunk.subarray(0, readSync(log, chunk, 0, chunk.length, at)).indexOf('\n');
    if (newline !== -1) return at + newline + 1;
  }
  return null;
}

/** Copies the log from an offset, including bytes appended meanwhile, up to `most` bytes. */
function copyFrom(
  log: number,
  copy: string,
  { flags, from, most }: { readonly flags: 'a' | 'w'; readonly from: number; readonly most: number },
): void {
  const to = openSync(copy, flags, 0o600);
  try {
    const chunk = Buffer.allocUnsafe(CHUNK_BYTES);
    for (let position = from; position - from < most;) {
      const bytes = readSync(log, chunk, 0, chunk.length, position);
      if (bytes === 0) return;
      writeSync(to, chunk, 0, bytes);
      position += bytes;
    }
  } finally {
    closeSync(to);
  }
}

function renameIfThere(from: string, to: string): void {
  try {
    renameSync(from, to);
  } catch (error) {
    if (!isErrno(error, 'ENOENT')) throw error;
  }
}

/** Removes secret values from text. The text is latin1 (one byte per character), so that nothing is re-encoded. */
export interface Redactor {
  readonly longest: number;
  redact(text: string): string;
}

/** Redacts text that is already decoded. */
export const redactText = (redactor: Redactor, text: string): string =>
  Buffer.from(redactor.redact(Buffer.from(text).toString('latin1')), 'latin1').toString('utf8');

/** Reads the values to hide from an activation's `secrets` directory. */
export const redactorFor = async (secrets: string): Promise<Redactor> => redactorOf(await keptValues(secrets));

export function redactorOf(secrets: readonly SecretValue[]): Redactor {
  const values: { name: string; value: string }[] = [];
  for (const { name, bytes } of secrets) {
    if (name.startsWith(LOGIN_VARIABLE)) continue;
    const encoding = isUtf8(bytes) ? 'utf8' : 'latin1';
    for (const text of textsOf(bytes.toString(encoding), name)) {
      values.push({ name, value: Buffer.from(text, encoding).toString('latin1') });
    }
  }
  // Longest first: otherwise a secret contained in another would leave the rest of that one visible.
  values.sort((a, b) => b.value.length - a.value.length);
  return {
    longest: values[0]?.value.length ?? 0,
    redact: (text) => values.reduce((rest, { name, value }) => rest.replaceAll(value, `[secret ${name}]`), text),
  };
}

/** The last lines of a log, redacted. Reads the rotated file too if the current one is short. */
export async function tailOf(log: string, lines: number, redactor: Redactor): Promise<readonly string[]> {
  const current = await endOf(log);
  const older = current.bytes.length < TAIL_BYTES && !current.cut ? await endOf(`${log}.1`) : { bytes: '', cut: false };
  const { bytes, cut } = { bytes: older.bytes + current.bytes, cut: older.cut || current.cut };
  const shown = redactor.redact(cut ? fromWholeLine(bytes, redactor.longest) : bytes);
  const all = Buffer.from(shown, 'latin1').toString('utf8').replace(/\n$/, '').split('\n');
  return all
    .filter((line, index) => line !== '' || index > 0)
    .slice(-lines)
    .map((line) => line.slice(0, LINE_CHARACTERS).toWellFormed());
}

/** Drops the partial first line, which could hold part of a secret. */
function fromWholeLine(bytes: string, longest: number): string {
  const newline = bytes.indexOf('\n');
  return newline === -1 ? bytes.slice(longest) : bytes.slice(newline + 1);
}

async function endOf(file: string): Promise<{ bytes: string; cut: boolean }> {
  try {
    const handle = await open(file, 'r');
    try {
      const { size } = await handle.stat();
      const start = Math.max(0, size - TAIL_BYTES);
      const { buffer, bytesRead } = await handle.read(Buffer.alloc(size - start), 0, size - start, start);
      return { bytes: buffer.toString('latin1', 0, bytesRead), cut: start > 0 };
    } finally {
      await handle.close();
    }
  } catch (error) {
    if (isErrno(error, 'ENOENT')) return { bytes: '', cut: false };
    throw error;
  }
}
