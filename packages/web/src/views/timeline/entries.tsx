import { commitText, isOnTimeline, type TimelineEntry } from '@idunn/client/timeline';
import { type ReactNode, useState } from 'react';
import { Link } from 'wouter';
import { useHistoryHead } from '../../asking.ts';
import { Empty } from '../../components/empty.tsx';
import { Ago, clockText, dayText, Refusal } from '../../components/index.ts';
import { Subject } from '../../components/subject.tsx';
import { serviceLink, Tag } from '../service/bits.tsx';
import { reveal, Sign, withoutColours } from './bits.tsx';
import { useTimeline } from './deployments.ts';

const PAGE_LINES = 30;

interface EntryProps {
  readonly entry: TimelineEntry;
  readonly namesService?: boolean;
  readonly isLive?: boolean;
  /** Expands or collapses the entry in place. Without it, a deployment's title links to its service's timeline. */
  readonly onToggle?: (() => void) | undefined;
  readonly children?: ReactNode;
}

export function Entry({ entry, namesService, isLive, onToggle, children }: EntryProps) {
  const { at, service, who, tone, title, commit, commitSubject, detail, reason, transaction } = entry;
  const link = service && transaction ? <Link href={serviceLink(service, { transaction })}>{title}</Link> : title;
  return (
    <li className="entry">
      <Sign tone={tone} />
      <div className="entry-head" ref={onToggle && children ? reveal : undefined}>
        <p>
          <strong>
            {onToggle ? (
              <button type="button" aria-expanded={Boolean(children)} onClick={onToggle}>
                {title}
              </button>
            ) : (
              link
            )}
          </strong>{' '}
          {commit && <code className="tag">{commitText({ commit })}</code>} {commitSubject}{' '}
          {isLive && <Tag tone="good">live</Tag>}
        </p>
        {detail && !children && (
          <p className={`entry-detail muted ${tone === 'bad' ? '' : 'sentence'}`}>{withoutColours(detail)}</p>
        )}
        <small className="muted">
          {namesService && service && (
            <>
              <Subject name={service} /> ·{' '}
            </>
          )}
          {who} · {clockText(at)} (<Ago at={at} />){reason && ` · ${reason}`}
        </small>
      </div>
      {children && <div className="entry-body">{children}</div>}
    </li>
  );
}

export const Days = (props: { readonly entries: readonly TimelineEntry[]; row: (entry: TimelineEntry) => ReactNode }) =>
  [...Map.groupBy(props.entries, ({ at }) => dayText(at))].map(([day, entries]) => (
    <div key={day} className="stack">
      <h2>{day}</h2>
      <ol className="entries">{entries.map((entry) => props.row(entry))}</ol>
    </div>
  ));

interface PagedProps {
  readonly subject: string | undefined;
  readonly version?: string;
  readonly render?: (entries: readonly TimelineEntry[]) => ReactNode;
}

export function PagedEntries({ subject, version = '', render }: PagedProps) {
  const [lines, setLines] = useState(PAGE_LINES);
  const { entries, hasMore, refusal } = useTimeline(subject, version + useHistoryHead(isOnTimeline), lines);
  if (entries === null) return refusal ? <Refusal refusal={refusal} /> : <p className="empty">Loading…</p>;
  if (entries.length === 0 && !hasMore) {
    return (
      <Empty title="Nothing has happened yet">Deployments, changed settings, backups and incidents appear here.</Empty>
    );
  }
  const shown = entries.slice(0, lines);
  return (
    <section className="card" aria-label="Timeline">
      {render?.(shown) ?? (
        <Days entries={shown} row={(entry) => <Entry key={entry.sequence} entry={entry} namesService />} />
      )}
      {hasMore && (
        <button type="button" onClick={() => setLines(lines + PAGE_LINES)}>
          Show older
        </button>
      )}
    </section>
  );
}
