// Finds the app's own error message for an incident, in its logs or in a failed deployment's output.
import { stripVTControlCharacters } from 'node:util';
import type { EngineApi, IncidentCode, IncidentEvent } from '@idunn/authority';
import { errorLineOf } from '@idunn/client/words';
import { isBuildOutput, isFailureLog, type LogName, type LogReader } from '@idunn/drivers';
import { type RecordStore, type Timers, within } from '@idunn/kernel';
import { FAILURE_KIND, type FailureRecord, keyIn } from '../../deploy/watch/record.ts';
import { parseLine } from '../logs/line-format.ts';
import { type MarkedLine, markLines } from '../logs/marks.ts';
import type { IncidentNotice } from './message.ts';
import { serviceOfTarget } from './page-link.ts';

/** A slow disk or a silent machine delays a notice by at most this. */
export const SEARCH_MS = 2_000;
/** An error that is older than this has probably another cause. */
const RECENT_MS = 300_000;
const LINES_PER_LOG = 200;
/** Matches an error without a log level, as scripts print them: "cannot open report.csv". */
const COMPLAINT = /^\w[^"]*\b(?:refused|denied|not set)$|^(?:[\w./-]+: )*(?:cannot|could not|failed to) /i;

const EXPLAINED_BY_LOG: ReadonlySet<string> = new Set<IncidentCode>([
  'admitted-process-lost',
  'deployment-rolled-back',
  'errors-after-deployment',
  'job-failed',
  'many-errors',
  'presence-lapsed',
  'process-down',
  'restart-overdue',
  'restarted-too-often',
  'unhealthy',
]);

export interface AppErrorDeps {
  readonly store: Pick<RecordStore, 'get'>;
  readonly engine: Pick<EngineApi, 'transaction' | 'jobs'>;
  readonly timers: Timers;
  readonly logsOf: (service: string) => Pick<LogReader, 'list' | 'read'>;
}

export type AppError = Pick<IncidentNotice, 'error' | 'transaction'>;

/** Finds the app's error for an incident. Never fails, because a notice without the error is better than none. */
export async function appErrorOf(deps: AppErrorDeps, event: IncidentEvent): Promise<AppError> {
  const service = serviceOfTarget(event.target);
  if (service === null || event.state === 'closed') return {};
  const searchAbort = new AbortController();
  const search =
    event.code === 'deployment-failed'
      ? errorFromDeployment(deps, event)
      : errorFromLogs(deps, service, event, searchAbort.signal);
  const result = await within(deps.timers, SEARCH_MS, search).catch((): AppError => ({}));
  searchAbort.abort();
  return result === 'late' ? {} : result;
}

async function errorFromDeployment(
  { store, engine }: AppErrorDeps,
  { target, detail }: IncidentEvent,
): Promise<AppError> {
  const failure = (await store.get(keyIn(FAILURE_KIND, target)))?.value as FailureRecord | undefined;
  // When a notice is sent late, the record may be about a later deployment.
  if (failure === undefined || !detail.includes(failure.transaction)) return {};
  const { transaction } = failure;
  const refusal = (await engine.transaction(transaction))?.result?.refusal;
  const error = refusal ? errorLineOf(refusal) : undefined;
  return error === undefined ? { transaction } : { transaction, error };
}

async function errorFromLogs(
  { engine, logsOf }: AppErrorDeps,
  service: string,
  { code, at }: IncidentEvent,
  signal: AbortSignal,
): Promise<AppError> {
  if (!EXPLAINED_BY_LOG.has(code)) return {};
  const reader = logsOf(service);
  const jobs = await engine.jobs(service);
  const isRelevant = (log: LogName): boolean => {
    if (isFailureLog(log) || isBuildOutput(log)) return false;
    const job = jobs.find((candidate) => candidate.job === log.process);
    if (code === 'job-failed') return job !== undefined && job.recent[0]?.outcome !== 'succeeded';
    return job === undefined && (code !== 'process-down' || log.process !== 'main');
  };

  const logs = (await reader.list(service)).filter(isRelevant);
  const request = { logs, lines: LINES_PER_LOG, sinceMs: Date.parse(at) - RECENT_MS, follows: null };
  const errorLine = await lastError(markLines(reader.read(service, request, signal), null));
  if (errorLine === undefined) return {};
  const line = stripVTControlCharacters(errorLine.line);
  return { error: errorLine.process === 'main' ? line : `${errorLine.process} | ${line}` };
}

/** The last line that the tab Logs marks as an error, or else the last complaint that states no level. */
async function lastError(lines: AsyncIterable<MarkedLine | 'end'>): Promise<MarkedLine | undefined> {
  let error: MarkedLine | undefined;
  let complaint: MarkedLine | undefined;
  for await (const line of lines) {
    if (line === 'end') continue;
    const { text, level, request } = parseLine(line.line);
    // Skip request lines. They only follow the real error, and a visitor chooses their path.
    if (request !== null) continue;
    if (line.mark === 'error') error = line;
    else if (level === null && COMPLAINT.test(text)) complaint = line;
  }
  return error ?? complaint;
}
