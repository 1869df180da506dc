import type { LogEnd, LogLine, LogLines, LogQuery, RefusalAnswer } from '@idunn/client';
import { dateTimeOf, isOfContainer } from '@idunn/client/words';
import { type CommonOptions, clientOf, openContext, refuse } from '../context.ts';
import type { Environment } from '../edge/environment.ts';
import { withContainerSuggestion } from '../exec/container.ts';
import { EXIT } from '../exit.ts';
import { pastInstantMs } from '../program/when.ts';
import { regionHomes } from '../region/homes.ts';
import { printable, printJson, printLines } from '../render/print.ts';
import { endedByInterrupt } from './interrupt.ts';

export interface LogsOptions extends CommonOptions {
  readonly lines?: number;
  readonly follow?: boolean;
  readonly machine?: string;
  readonly raw?: boolean;
  readonly since?: string;
  readonly until?: string;
  readonly search?: string;
  readonly status?: string;
  readonly grep?: RegExp;
  readonly process?: string;
  readonly previous?: boolean;
  readonly replica?: number;
}

const LINES_DEFAULT = 100;
/** The cause of a failure is often at the top, so these logs are shown in full. */
const SHOWN_WHOLE: ReadonlySet<string | undefined> = new Set(['build', 'rehearsal']);
/** A line gets a note only if it may be older than `--since` by more than this. */
const PRECISION_MS = 1_000;

export const brokenOffInRegion = (target: string): RefusalAnswer => ({
  code: 'member-answer-lost',
  reason: `the log broke off, because ${target} is moving or its machine does not answer`,
  remedy: 'Run the command again.',
});

/**
 * Builds the log query, and the number of lines to show (`null` for all). A search uses the dashboard's call, and
 * covers every start whose log is kept.
 */
export function logQuery(options: LogsOptions, nowMs: number): { query: LogQuery; lines: number | null } {
  const { follow, grep, process, previous, replica, search: text, status } = options;
  const timeOf = (when?: string) => when && new Date(Math.max(0, pastInstantMs(when, nowMs))).toISOString();
  const until = timeOf(options.until);
  const since = timeOf(options.since ?? ((text ?? until ?? status) === undefined ? undefined : '1970-01-01'));
  const lines = options.lines ?? (since || grep || SHOWN_WHOLE.has(process) ? null : LINES_DEFAULT);
  const all = { process, replica, previous, since, until, text, status, lines: grep ? null : lines, follow };
  return { lines, query: Object.fromEntries(Object.entries(all).filter(([, value]) => (value ?? null) !== null)) };
}

export const stoppedNote = (at: string): string => `The log is long, so the search stopped. Go on with --since ${at}`;

/**
 * `idunn logs TARGET`. The client matches `--grep`, so the pattern sees only redacted lines (F30) and cannot stall the
 * daemon.
 */
export async function logs(environment: Environment, target: string, options: LogsOptions): Promise<number> {
  const opened = await openContext(environment, options);
  if (!opened.ok) return refuse(environment, options.json ?? false, opened.refusal);
  const { client, json } = opened.value;
  const { follow = false, grep } = options;
  const { query, lines } = logQuery(options, environment.nowMs());
  const sinceMs = query.since === undefined ? null : Date.parse(query.since);

  const stop = new AbortController();
  const stopListening = follow ? environment.onInterrupt(() => stop.abort()) : () => {};
  try {
    const read = await clientOf(opened.value, options).readLogs(target, query, stop.signal);
    if (!read.ok)
      return refuse(environment, json, await withContainerSuggestion(opened.value, 'logs', target, read.refusal));
    const print = printer(environment, options);
    for await (const entry of matchingLines(read.value, grep, lines)) print(entry, sinceMs);
    return EXIT.done;
  } catch (error) {
    if (!(error instanceof Error && 'code' in error && error.code === 'ECONNRESET')) throw error;
    const down = opened.value.server?.whyDown();
    if (down && (await endedByInterrupt(environment, stop.signal))) return EXIT.done;
    if (down) return refuse(environment, json, { ...down, remedy: 'Run the command again.' });
    if ((await regionHomes(client)).has(target)) return refuse(environment, json, brokenOffInRegion(target));
    const listed = await client.machines();
    const machine = listed.ok ? listed.value.machines.find(({ targets }) => targets.includes(target)) : undefined;
    if (machine !== undefined) {
      const remedy = `Run the command again once ${machine.name} is attached; the programs go on writing their logs.`;
      return refuse(environment, json, {
        code: 'agent-silent',
        reason: `the log from ${machine.name} broke off`,
        remedy,
      });
    }
    const remedy = 'Run the command again once the daemon runs; the programs go on writing their logs.';
    return refuse(environment, json, { code: 'daemon-unreachable', reason: 'the daemon broke off the log', remedy });
  } finally {
    stopListening();
  }
}

/** Yields the lines that match `grep`. Before the end marker, only the last `lines` matches are yielded. */
async function* matchingLines(
  entries: AsyncIterable<LogLine | LogEnd>,
  grep: RegExp | undefined,
  lines: number | null,
): AsyncGenerator<LogLine | LogEnd> {
  let limit = lines;
  const tail: LogLine[] = [];
  for await (const entry of entries) {
    if (entry.schema === 'idunn.log-end/v1') {
      limit = null;
      yield* [...tail, entry];
    } else if (grep?.test(entry.line.replace(/\r$/, '')) === false) continue;
    else if (limit === null) yield entry;
    else if (tail.push(entry) > limit) tail.shift();
  }
}

function printer(
  environment: Environment,
  { json = false, follow = false, raw = false, process, replica }: LogsOptions,
): (entry: LogLine | LogEnd, sinceMs: number | null) => void {
  const entries: LogLine[] = [];
  const launches = new Map<number | string | undefined, Set<string>>();
  const isTerminal = environment.err.terminal;
  let doubtful = 0;
  const note = (text: string): void => printLines(environment.err, json ? [] : [text]);
  return (entry, sinceMs) => {
    if (entry.schema === 'idunn.log-end/v1') {
      if (entry.stoppedAt) note(stoppedNote(entry.stoppedAt));
      if (doubtful > 0) note(`${doubtful} of these lines may be older than --since: their time is known only roughly.`);
      const document: LogLines = { ...entry, schema: 'idunn.log/v1', lines: entries.map(({ line }) => line), entries };
      if (json && !follow) printJson(environment, document);
      return;
    }

    if (sinceMs !== null && Date.parse(entry.writtenAfter) < sinceMs - PRECISION_MS) doubtful += 1;
    const inContainer = isOfContainer(entry);
    const writer = inContainer ? `${entry.process} ${entry.replica}` : entry.replica;
    const earlier = launches.get(writer);
    // A separator marks each new launch. The first launch gets one only on a terminal, for a query with a start time.
    const isNew = earlier ? !earlier.has(entry.activation) : isTerminal && sinceMs !== null && !inContainer;
    const commit = entry.revision ? `commit ${entry.revision.slice(0, 7)}, ` : '';
    if (isNew && inContainer) note(`--- another container of ${entry.process}, ${dateTimeOf(entry.writtenBefore)}`);
    else if (isNew)
      note(isTerminal ? `--- ${commit}${dateTimeOf(entry.writtenBefore)}` : `--- launch ${entry.activation}`);
    launches.set(writer, (earlier ?? new Set<string>()).add(entry.activation));

    const whose = replica === undefined && entry.replica !== undefined ? `${entry.replica} | ` : '';
    const name =
      whose + (process === undefined && (inContainer || entry.process !== 'main') ? `${entry.process} | ` : '');
    if (!json) environment.out.write(`${name}${raw ? entry.line : printable(entry.line.replace(/\r$/, ''))}\n`);
    else if (follow) printJson(environment, { ...entry, schema: 'idunn.log-line/v1' });
    else entries.push(entry);
  };
}
