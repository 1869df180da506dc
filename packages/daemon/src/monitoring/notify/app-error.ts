// Finds what the app itself said about an incident.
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
  const over = new AbortController();
  const search =
    event.code === 'deployment-failed' ? ofDeployment(deps, event) : inLogs(deps, service, event, over.signal);
  const found = await within(deps.timers, SEARCH_MS, search).catch((): AppError => ({}));
  over.abort();
  return found === 'late' ? {} : found;
}

async function ofDeployment({ store, engine }: AppErrorDeps, { target, detail }: IncidentEvent): Promise<AppError> {
  const failure = (await store.get(keyIn(FAILURE_KIND, target)))?.value as FailureRecord | undefined;
  // When a notice is sent late, the record may be about a later deployment.
  if (failure === undefined || !detail.includes(failure.transaction)) return {};
  const { transaction } = failure;
  const refusal = (await engine.transaction(transaction))?.result?.refusal;
  const error = refusal ? errorLineOf(refusal) : undefined;
  return error === undefined ? { transaction } : { transaction, error };
}

async function inLogs(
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
    const job = jobs.find((one) => one.job === log.process);
    if (code === 'job-failed') return job !== undefined && job.recent[0]?.outcome !== 'succeeded';
    return job === undefined && (code !== 'process-down' || log.process !== 'main');
  };
  const logs = (await reader.list(service)).filter(isRelevant);
  const request = { logs, lines: LINES_PER_LOG, sinceMs: Date.parse(at) - RECENT_MS, follows: null };
  const found = await lastError(markLines(reader.read(service, request, signal), null));
  if (found === undefined) return {};
  const line = stripVTControlCharacters(found.line);
  return { error: found.process === 'main' ? line : `${found.process} | ${line}` };
}

/** The last line that the tab Logs marks as an error, or else the last complaint that states no level. */
async function lastError(lines: AsyncIterable<MarkedLine | 'end'>): Promise<MarkedLine | undefined> {
  let error: MarkedLine | undefined;
  let complaint: MarkedLine | undefined;
  for await (const one of lines) {
    if (one === 'end') continue;
    const { text, level, request } = parseLine(one.line);
    // Skip request lines. They only follow the real error, and a visitor chooses their path.
    if (request !== null) continue;
    if (one.mark === 'error') error = one;
    else if (level === null && COMPLAINT.test(text)) complaint = one;
  }
  return error ?? complaint;
}
