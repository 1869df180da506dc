import { randomUUID } from 'node:crypto';
import { existsSync } from 'node:fs';
import { dirname, join } from 'node:path';
import type { Json, Refusal } from '@idunn/kernel';
import { makeDirectory, namesIn, placePrivate, unlinkIfThere } from '@idunn/system/files';
import { logFiles, type Redactor } from '../activations/log-file.ts';
import { logPathIn } from '../activations/log-names.ts';
import { bytesOf, statsOf } from './log-cursor.ts';
import type { LogName } from './port.ts';

/** The steps that can fail before a launch. Each is also the process name of its log. */
export type FailedPart = 'build' | 'rehearsal';

/** A longer log loses its middle, so that it has this size. */
export const FAILURE_LOG_BYTES = 4 * 1_048_576;
/** How many failure logs are kept for each target and part. */
export const KEPT_FAILURE_LOGS = 5;
const FIRST_LINES = 10;
/** The most lines of a refusal's `lastLines` that the command line shows. */
const SHOWN_LAST_LINES = 30;
const LINE_CHARACTERS = 2_000;
/** The highest `log_files` that a binding allows. */
const ROTATED_LIMIT = 100;

const prefixOf = (part: string): string => `failed-${part}-`;

/** Whether this is the log of a failed build or rehearsal, which belongs to no launch. */
export const isFailureLog = ({ activation, process }: LogName): boolean => activation.startsWith(prefixOf(process));

/** Reads a log with its rotated files, within the limit. Without a redactor, the files must be redacted already. */
export async function wholeLog(log: string, redactor?: Redactor): Promise<string> {
  const files = logFiles(log, ROTATED_LIMIT).filter(existsSync).toReversed();
  const sizes = await Promise.all(files.map(async (file) => (await statsOf(file))?.size ?? 0));
  const readRange = async (from: number, to: number): Promise<string> => {
    let [text, offset] = ['', 0];
    for (const [index, file] of files.entries()) {
      const size = sizes[index] ?? 0;
      const [start, end] = [Math.max(0, from - offset), Math.min(size, to - offset)];
      if (start < end) text += (await bytesOf(file, start, end)) ?? '';
      offset += size;
    }
    return text;
  };
  const [total, half] = [sizes.reduce((sum, size) => sum + size, 0), FAILURE_LOG_BYTES / 2];
  const bytes =
    total <= FAILURE_LOG_BYTES
      ? await readRange(0, total)
      : joinEnds(await readRange(0, half), await readRange(total - half, total), total);
  return Buffer.from(redactor?.redact(bytes) ?? bytes, 'latin1').toString('utf8');
}

/** Joins the beginning and the end of a log. Only whole lines stay, because half a line may contain half a secret. */
function joinEnds(begin: string, end: string, total: number): string {
  const head = begin.slice(0, begin.lastIndexOf('\n') + 1);
  const tail = end.includes('\n') ? end.slice(end.indexOf('\n') + 1) : '';
  return `${head}idunn: ${total - head.length - tail.length} bytes are left out here\n${tail}`;
}

/** The first lines that are not among the last `shown`. Ruby, Java and Go print the cause above a long trace. */
export function firstLinesOf(lines: readonly string[], shown: number): string[] {
  const count = Math.min(FIRST_LINES, Math.max(0, lines.length - shown));
  return lines.slice(0, count).map((line) => line.slice(0, LINE_CHARACTERS).toWellFormed());
}

export const linesOf = (text: string): string[] => (text === '' ? [] : text.replace(/\r?\n$/, '').split(/\r?\n/));

export interface FailureLog {
  /** The fleet's directory of logs. */
  readonly logs: string;
  readonly target: string;
  readonly part: FailedPart;
  /** Already redacted. */
  readonly text: string;
}

/** Keeps the output for `idunn logs`, and adds that command and the first lines to the refusal. */
export async function withKeptLog(why: Refusal, log: FailureLog): Promise<Refusal> {
  if (log.text === '') return why;
  const detail = fieldsOf(why.detail);
  const { lastLines } = detail;
  const lastCount = Array.isArray(lastLines) ? Math.min(lastLines.length, SHOWN_LAST_LINES) : Infinity;
  const firstLines = firstLinesOf(linesOf(log.text), lastCount);
  const fields = Object.entries(detail).flatMap((field): (readonly [string, Json])[] =>
    field[0] === 'lastLines' ? [['firstLines', firstLines], field] : [field],
  );
  const withFirstLines = firstLines.length === 0 ? why : { ...why, detail: Object.fromEntries(fields) };
  // A full disk must not hide the failure itself.
  const file = await writeFailureLog(log).catch(() => null);
  if (file === null) return withFirstLines;
  const remedy = `${why.remedy} The whole output: idunn logs ${log.target} --process ${log.part}`;
  return {
    ...withFirstLines,
    remedy,
    ...('log' in detail && { detail: { ...fieldsOf(withFirstLines.detail), log: file } }),
  };
}

export const fieldsOf = (detail: Json | undefined): Readonly<Record<string, Json>> =>
  typeof detail === 'object' && detail !== null && !Array.isArray(detail) ? (detail as Record<string, Json>) : {};

async function writeFailureLog({ logs, target, part, text }: FailureLog): Promise<string> {
  const file = logPathIn(logs, target, `${prefixOf(part)}${randomUUID()}`, part);
  await makeRoom(dirname(file), prefixOf(part));
  await placePrivate(file, text.endsWith('\n') ? text : `${text}\n`);
  return file;
}

/** Deletes the oldest files with this prefix, so that one more may be kept. */
export async function makeRoom(directory: string, prefix: string): Promise<void> {
  await makeDirectory(directory);
  const names = (await namesIn(directory)).filter((name) => name.startsWith(prefix));
  const dated = await Promise.all(
    names.map(async (name) => ({ name, atMs: (await statsOf(join(directory, name)))?.mtimeMs ?? 0 })),
  );
  const older = dated.toSorted((one, other) => other.atMs - one.atMs).slice(KEPT_FAILURE_LOGS - 1);
  for (const { name } of older) await unlinkIfThere(join(directory, name));
}
