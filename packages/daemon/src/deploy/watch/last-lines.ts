// Quotes the log of a process that has crashed, briefly enough for an incident and its notice.
import { stripVTControlCharacters } from 'node:util';
import { errorLineOf } from '@idunn/client/words';
import { isFailureLog, type LogReader } from '@idunn/drivers';
import { maskUrlPasswords } from '@idunn/kernel/text';
import { outputMask } from '../replay/mask.ts';

const LIMITS = { logs: 3, readLines: 40, quotedLines: 2, characters: 120 } as const;

/** The last lines that the process has printed since `sinceMs`, after the line that most likely names its error. */
export async function lastLinesOf(
  reader: Pick<LogReader, 'list' | 'read'>,
  { target, name, sinceMs }: { readonly target: string; readonly name: string; readonly sinceMs: number },
  signal: AbortSignal,
): Promise<readonly string[]> {
  const logs = (await reader.list(target)).filter((log) => log.process === name && !isFailureLog(log));
  const request = { logs: logs.slice(-LIMITS.logs), lines: LIMITS.readLines, sinceMs, follows: null };
  const read: string[] = [];
  for await (const one of reader.read(target, request, signal))
    if (one !== 'end') read.push(stripVTControlCharacters(one.line).trimEnd());
  // Each start of the program prints the same lines again.
  const lastLines = read.filter((line, at) => line !== '' && read.lastIndexOf(line) === at);
  const error = errorLineOf({ reason: '', detail: { lastLines } });
  // Indented lines are mostly the frames of a stack trace.
  const last = lastLines.filter((line) => !/^\s/.test(line)).slice(-LIMITS.quotedLines);
  const mask = outputMask([]);
  return [...new Set([...(error ? [error] : []), ...last])].map((line) =>
    mask(maskUrlPasswords(line, '…')).slice(0, LIMITS.characters).toWellFormed(),
  );
}
