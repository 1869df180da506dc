import { watch } from 'node:fs';
import { basename, join } from 'node:path';
import { namesIn } from '@idunn/kernel';
import { spansIn, timesOf } from '../activations/log-times.ts';
import { bytesOf, LogCursor, type Start, statsOf } from './log-cursor.ts';
import { BUILD_OUTPUT, isBuildOutput, type LogName, type LogReader, type LogRequest, type TimedLine } from './port.ts';

export interface LogSource {
  logTail(target: string, activation: string, lines: number): Promise<readonly string[]>;
  redact(activation: string, text: string): Promise<string>;
}

/** Adds the replica to the name of a log. */
export type Whose = (target: string, name: LogName) => Promise<LogName>;

/** Reads the logs under `<logs>/<target>`, one file for each process of each activation. */
export function logReader(
  logs: string,
  source: LogSource,
  addReplica: Whose = async (_target, name) => name,
): LogReader {
  return {
    tail: (target, activation, lines) => source.logTail(target, activation, lines),
    list: async (target) => Promise.all((await listLogs(join(logs, target))).map((name) => addReplica(target, name))),
    read: (target, request, signal) =>
      readLogs(join(logs, target), source, request, signal, (files) =>
        Promise.all(files.flatMap((file) => parseFileName(file) ?? []).map((name) => addReplica(target, name))),
      ),
  };
}

function parseFileName(file: string): LogName | null {
  const { prefix, extension } = BUILD_OUTPUT;
  if (file.startsWith(prefix) && file.endsWith(extension))
    return { activation: basename(file, extension), process: 'build' };
  const [, activation, process = 'main'] = /^([^@]+)(?:@(.+))?\.log$/.exec(file) ?? [];
  return activation === undefined ? null : { activation, process };
}

function fileOf({ activation, process }: LogName): string {
  if (isBuildOutput({ activation, process })) return `${activation}${BUILD_OUTPUT.extension}`;
  return process === 'main' ? `${activation}.log` : `${activation}@${process}.log`;
}

async function listLogs(directory: string): Promise<readonly LogName[]> {
  const names = (await namesIn(directory)).flatMap((file) => parseFileName(file) ?? []);
  const startTimes = new Map<string, number>();
  for (const name of names) {
    const path = join(directory, fileOf(name));
    // Redaction rewrites the file, so its creation time may be later than the log's start.
    const [first] = spansIn((await bytesOf(timesOf(path), 0, 64)) ?? '');
    const atMs = first?.fromMs ?? (await statsOf(path))?.birthtimeMs ?? 0;
    startTimes.set(name.activation, Math.min(atMs, startTimes.get(name.activation) ?? atMs));
  }
  return names.toSorted((a, b) => (startTimes.get(a.activation) ?? 0) - (startTimes.get(b.activation) ?? 0));
}

async function* readLogs(
  directory: string,
  source: LogSource,
  { logs, lines, sinceMs, follows }: LogRequest,
  signal: AbortSignal,
  namesOf: (files: readonly string[]) => Promise<readonly LogName[]>,
): AsyncGenerator<TimedLine | 'end'> {
  const nextChanges = follows === null ? null : watchChanges(directory, signal);
  const cursors = new Map<string, LogCursor>();
  const openCursor = (name: LogName, start: Start): LogCursor => {
    const redact = (text: string): Promise<string> => source.redact(name.activation, text);
    const cursor = new LogCursor(name, join(directory, fileOf(name)), redact, start, follows !== null);
    cursors.set(fileOf(name), cursor);
    return cursor;
  };

  for (const name of logs) openCursor(name, { lines, sinceMs });
  // Also follow earlier launches, which may still write, as the incumbent does after a candidate has failed.
  for (const name of follows === null ? [] : await namesOf(await namesIn(directory))) {
    if (!cursors.has(fileOf(name)) && follows?.(name) === true) openCursor(name, { lines: 0, sinceMs: null });
  }
  yield* merged([...cursors.values()]);
  yield 'end';

  if (nextChanges === null) return;
  for (let files = await nextChanges(); files !== null; files = await nextChanges()) {
    const names = (await namesOf(files)).filter((name) => follows?.(name));
    yield* merged(names.map((name) => cursors.get(fileOf(name)) ?? openCursor(name, { lines: null, sinceMs: null })));
  }
}

/** Merges the lines of several logs by time. */
async function* merged(cursors: readonly LogCursor[]): AsyncGenerator<TimedLine> {
  const waiting = new Map<LogCursor, TimedLine[]>();
  const fill = async (cursor: LogCursor): Promise<void> => {
    const lines = await cursor.next();
    if (lines.length === 0) waiting.delete(cursor);
    else waiting.set(cursor, lines.toReversed());
  };
  const timeOf = (lines: readonly TimedLine[]): number => lines.at(-1)?.toMs ?? 0;
  for (const cursor of cursors) await fill(cursor);
  while (waiting.size > 0) {
    const [cursor, lines] = [...waiting].reduce((one, other) => (timeOf(other[1]) < timeOf(one[1]) ? other : one));
    yield* lines.splice(-1);
    if (lines.length === 0) await fill(cursor);
  }
}

/** Returns a function that waits for changed files in the directory. It returns `null` once `signal` aborts. */
function watchChanges(directory: string, signal: AbortSignal): () => Promise<readonly string[] | null> {
  const dirty = new Set<string>();
  let failure: Error | null = null;
  let wake: (() => void) | null = null;
  const watcher = watch(directory, { signal }, (_event, file) => {
    if (file !== null) dirty.add(file);
    wake?.();
  });
  watcher.on('error', (error) => {
    failure = error;
    wake?.();
  });
  signal.addEventListener('abort', () => wake?.(), { once: true });
  return async () => {
    if (dirty.size === 0 && failure === null && !signal.aborted) await new Promise<void>((resolve) => (wake = resolve));
    wake = null;
    if (signal.aborted) return null;
    if (failure !== null) throw failure;
    const files = [...dirty];
    dirty.clear();
    return files;
  };
}
