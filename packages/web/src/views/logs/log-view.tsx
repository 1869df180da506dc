import './logs.css';
import type { AccessLine, LogEnd, LogLine, RefusalAnswer } from '@idunn/client';
import { useEffect, useState } from 'react';
import { request } from '../../api.ts';
import { after } from '../../clock.ts';
import { Empty } from '../../components/empty.tsx';
import { counted, durationText, Refusal } from '../../components/index.ts';
import { readJsonLines } from '../../json-lines.ts';
import { useIsStale } from '../../live/index.ts';
import { useIsVisible } from '../timeline/follow.ts';
import { Lines, lineBuffer, lineOf, type ShownLine } from './lines.tsx';

const LINES = 1_000;
const RETRY_MS = 3_000;

type Entry = LogLine | LogEnd | AccessLine;

function shown(entry: Entry): ShownLine[] {
  if ('line' in entry) {
    if (entry.mark === 'health-check') return [];
    const source = [entry.revision?.slice(0, 7), entry.process, entry.replica].filter(Boolean).join(' ');
    return [lineOf(entry.writtenBefore, source, entry.line, entry.mark)];
  }
  if ('dropped' in entry) return [lineOf(entry.at, '', `(${entry.dropped} requests were not logged)`)];
  if (!('path' in entry)) return [];
  const { at, status, method, host, path, durationMs, client, website } = entry;
  const text = `${path}  ${durationText(durationMs)}  from ${client} to ${host}${website ? ` (${website})` : ''}`;
  return [lineOf(at, `${status} ${method}`, text, status >= 500 ? 'error' : undefined)];
}

function checksIn(entry: Entry): number {
  if (entry.schema === 'idunn.log-end/v1') return entry.hiddenChecks ?? 0;
  return 'line' in entry && entry.mark === 'health-check' ? 1 : 0;
}

/** Returns `cut` if the connection broke off. */
async function readLog(
  path: string,
  signal: AbortSignal,
  take: (entries: Entry[]) => void,
): Promise<RefusalAnswer | 'whole' | 'cut'> {
  const answer = await request(path, { signal });
  if (!answer.ok) return answer.refusal;
  return readJsonLines(answer.value, (entries) => take(entries as Entry[]));
}

interface LogViewProps {
  readonly target: string;
  readonly label: string;
  readonly isAccess?: boolean;
  /** The query of the API's call. Without `until`, the log is followed. */
  readonly query: Readonly<Record<string, string>>;
  /** A refresh key: the log is read again whenever it changes. */
  readonly turn?: string;
}

export function LogView({ target, label, isAccess = false, query, turn }: LogViewProps) {
  const [lines, setLines] = useState<readonly ShownLine[] | null>(null);
  const [ended, setEnded] = useState<Awaited<ReturnType<typeof readLog>> | null>(null);
  const [stoppedAt, setStoppedAt] = useState<string>();
  const [hiddenChecks, setHiddenChecks] = useState(0);
  const [isPaused, setPaused] = useState(false);
  const follows = !('until' in query);
  const search = new URLSearchParams({ ...query, lines: `${LINES}`, ...(follows && { follow: 'true' }) });
  const path = `/v1/targets/${target}/logs/${isAccess ? 'access' : 'entries'}?${search.toString()}`;
  const isOn = [useIsVisible(), !useIsStale(), !isPaused].every(Boolean);
  useEffect(() => {
    const gone = new AbortController();
    async function read(): Promise<void> {
      const add = lineBuffer(setLines, gone.signal);
      let checks = 0;
      const end = await readLog(path, gone.signal, (entries) => {
        setEnded(null);
        add(entries.flatMap(shown));
        for (const entry of entries) checks += checksIn(entry);
        setHiddenChecks(checks);
        for (const entry of entries) if ('stoppedAt' in entry) setStoppedAt(entry.stoppedAt);
      });
      if (gone.signal.aborted) return;
      setEnded(end);
      // Retry after a lost connection. A followed log also retries a refusal, because it exists only once its process
      // starts.
      if (end === 'cut' || (end !== 'whole' && follows && !isAccess)) after(RETRY_MS, () => void read());
    }
    if (isOn) void read();
    return () => gone.abort();
  }, [path, turn, isOn]);
  if (ended !== null && typeof ended === 'object') {
    if (ended.code !== 'log-absent') return <Refusal refusal={ended} />;
    return (
      <Empty title={isAccess ? 'Requests are not logged' : 'No output yet'}>
        <p className="sentence">
          {ended.reason} {isAccess && ended.remedy}
        </p>
      </Empty>
    );
  }
  if (lines === null) return <p className="muted">Reading…</p>;
  return (
    <>
      <div className="row spread muted">
        {lines.length >= LINES ? `The last ${lines.length} lines` : counted(lines.length, 'line')}
        {ended === 'cut' ? ', then the connection broke off' : follows && isOn && ended === null && ', following'}
        {hiddenChecks > 0 && ` · ${counted(hiddenChecks, 'health check')} hidden`}
        {follows && (
          <button type="button" className="small" onClick={() => setPaused(!isPaused)}>
            {isPaused ? 'Resume' : 'Pause'}
          </button>
        )}
      </div>
      {stoppedAt && (
        <p className="notice warn">
          The log is long, so the search stopped at {new Date(stoppedAt).toLocaleString()}. Search from that time to go
          on.
        </p>
      )}
      <Lines lines={lines} label={label} searched={query['text'] ?? ''} />
    </>
  );
}
