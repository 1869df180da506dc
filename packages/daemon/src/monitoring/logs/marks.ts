import type { LogLine } from '@idunn/client';
import type { TimedLine } from '@idunn/drivers';
import type { IsHealthCheck } from './health-checks.ts';
import { type ParsedLine, parseLine } from './line-format.ts';

export type MarkedLine = TimedLine & Pick<LogLine, 'mark'>;

/**
 * The longest gap between the lines of one stack trace. Indentation is not enough, because ordinary lines may have it.
 */
const TRACE_GAP_MS = 1_000;
/** Indented lines continue an error, and so do these of Node, Java, PHP, Python, Rust, Go, Ruby and PostgreSQL. */
const CONTINUATIONS = [
  /^(?:\s|$|[}\]]$|Caused by:|#\d+ |Stack trace:|\[stacktrace\]|During handling of |The above exception )/,
  /^(?:stack backtrace:|goroutine \d+ \[|created by |\[signal |[\w./*()-]+\(.*\)$|(?:\w+\.)+[A-Z]\w+: )/,
  /\.e?rb:\d+:in |\b(?:DETAIL|HINT|STATEMENT|CONTEXT): {2}/,
];
const FRAME = /^\s+(?:at \S.*[:(]|File ")/;

/** Marks errors with their stack traces, warnings, and Idunn's passed health checks. */
export async function* markLines(
  log: AsyncIterable<TimedLine | 'end'>,
  isHealthCheck: IsHealthCheck | null,
): AsyncGenerator<MarkedLine | 'end'> {
  /** The lines of several processes are merged, so each has its own previous line. */
  const previous = new Map<string, MarkedLine>();
  for await (const line of log) {
    if (line === 'end') {
      yield line;
      continue;
    }
    const writer = `${line.activation} ${line.process}`;
    const before = previous.get(writer);
    const parsed = parseLine(line.line);
    const isAfterError = before !== undefined && isOfError(before) && line.fromMs - before.toMs <= TRACE_GAP_MS;
    const level = markOf(parsed, isAfterError);
    const isCheck = level !== 'error' && parsed.request !== null && (await isHealthCheck?.(line, parsed.request));
    const mark = isCheck ? 'health-check' : level;
    const marked: MarkedLine = mark === null ? line : { ...line, mark };
    previous.set(writer, marked);
    yield marked;
  }
}

export const isOfError = ({ mark }: MarkedLine): boolean => mark === 'error' || mark === 'trace';

function markOf({ text, level, request }: ParsedLine, isAfterError: boolean): 'error' | 'trace' | 'warning' | null {
  if (isAfterError && FRAME.test(text)) return 'trace';
  if (level === 'error' || (request !== null && request.status >= 500)) return 'error';
  if (level === 'warning') return level;
  const mayContinue = isAfterError && level === null && request === null;
  return mayContinue && CONTINUATIONS.some((pattern) => pattern.test(text)) ? 'trace' : null;
}
