import { appendFileSync, readFileSync, renameSync, type Stats, statSync, writeFileSync } from 'node:fs';
import { isErrno } from '@idunn/kernel';
import { DRAFT } from '@idunn/system/files';

/**
 * A program writes its log directly, so lines have no timestamps. A side file records spans instead: the bytes from the
 * previous span's end to `end` were written between two wall-clock times.
 */
export interface LogSpan {
  readonly end: number;
  readonly fromMs: number;
  readonly toMs: number;
}

/** The kernel sets file times by a clock that lags by up to one tick. */
const TICK_MS = 10;
/** Beyond this size the older spans of a file are joined in pairs. */
const TIMES_LIMIT_BYTES = 524_288;

export const timesOf = (file: string): string => `${file}.times`;

const formatSpans = (spans: readonly LogSpan[]): string =>
  spans.map(({ end, fromMs, toMs }) => `${end} ${fromMs} ${toMs}\n`).join('');

/** Parses a file of spans. It skips a line that a crash cut off, and the next span then covers those bytes. */
export const spansIn = (text: string): readonly LogSpan[] =>
  [...text.matchAll(/^(\d+) (\d+) (\d+)\n/gm)].map(([, end, fromMs, toMs]) => ({
    end: Number(end),
    fromMs: Number(fromMs),
    toMs: Number(toMs),
  }));

export function notedSpans(file: string): readonly LogSpan[] {
  try {
    return spansIn(readFileSync(timesOf(file), 'latin1'));
  } catch (error) {
    if (isErrno(error, 'ENOENT')) return [];
    throw error;
  }
}

/** The span of the bytes after `last`. `fromMs` is when the first of them was noticed. */
export const spanAfter = (last: LogSpan, { size, mtimeMs }: Stats, fromMs = last.toMs): LogSpan => ({
  end: size,
  fromMs: Math.floor(Math.min(fromMs, mtimeMs)),
  toMs: Math.ceil(mtimeMs) + TICK_MS,
});

/** Spans that cover the whole file. The first is empty, and its `fromMs` says when the log was begun. */
export function spansOf(file: string, stats: Stats): readonly [LogSpan, ...LogSpan[]] {
  const bornMs = Math.floor(stats.birthtimeMs);
  const [first = { end: 0, fromMs: bornMs, toMs: bornMs }, ...noted] = notedSpans(file);
  // If the log was truncated, the recorded spans no longer apply.
  const validSpans = (noted.at(-1)?.end ?? 0) > stats.size ? [] : noted;
  const last = validSpans.at(-1) ?? first;
  return [first, ...validSpans, ...(last.end < stats.size ? [spanAfter(last, stats)] : [])];
}

export function writeSpans(file: string, spans: readonly LogSpan[]): void {
  const draft = `${timesOf(file)}${DRAFT}`;
  writeFileSync(draft, formatSpans(spans), { mode: 0o600 });
  renameSync(draft, timesOf(file));
}

/** Records when the new bytes of a log were written. `last` is the previous call's result, or `null`. */
export function noteSpan(log: string, last: LogSpan | null, fromMs?: number): LogSpan {
  const stats = statSync(log);
  if (last === null || last.end > stats.size) {
    const spans = spansOf(log, stats);
    if (formatSpans(spans) !== formatSpans(notedSpans(log))) writeSpans(log, spans);
    return spans.at(-1) ?? spans[0];
  }
  if (last.end === stats.size) return last;
  const span = spanAfter(last, stats, fromMs);
  appendSpans(log, [span]);
  return span;
}

export function appendSpans(log: string, spans: readonly LogSpan[]): void {
  appendFileSync(timesOf(log), formatSpans(spans), { mode: 0o600 });
  if (statSync(timesOf(log)).size > TIMES_LIMIT_BYTES) writeSpans(log, thinned(notedSpans(log)));
}

/** Joins the spans of the older half in pairs. The first span stays, because it says when the log was begun. */
export function thinned(spans: readonly LogSpan[]): readonly LogSpan[] {
  return spans.flatMap((span, index) => {
    if (index === 0 || index > 2 * Math.floor(spans.length / 4)) return [span];
    return index % 2 === 1 ? [] : [{ ...span, fromMs: spans[index - 1]?.fromMs ?? span.fromMs }];
  });
}
