import type { TargetStatus } from '@idunn/client';
import { useVirtualizer } from '@tanstack/react-virtual';
import { memo, useLayoutEffect, useRef, useState } from 'react';
import { Refusal } from '../../components/index.ts';
import { useFleet, useIsStale } from '../../live/index.ts';
import { mayOperate, useSession } from '../../session.ts';
import { LINES_LIMIT, type ShownLine, useLog } from './follow.ts';

const LINE_PX = 18;
const TIME = new Intl.DateTimeFormat(undefined, { timeStyle: 'medium', hourCycle: 'h23' });

const Row = memo(({ line: { at, source, text } }: { readonly line: ShownLine }) => (
  <div>
    <span className="muted">
      {TIME.format(new Date(at))} {source.padEnd(7)}
    </span>{' '}
    {text}
  </div>
));

/** Renders only the visible lines, and follows new ones while the user is scrolled to the end. */
export function Lines({ lines, label }: { readonly lines: readonly ShownLine[]; readonly label: string }) {
  const box = useRef<HTMLDivElement>(null);
  const isAtEnd = useRef(true);
  const list = useVirtualizer({
    count: lines.length,
    getScrollElement: () => box.current,
    estimateSize: () => LINE_PX,
    overscan: 10,
  });
  const inSight = list.getVirtualItems();
  useLayoutEffect(() => {
    if (isAtEnd.current) box.current?.scrollTo(0, box.current.scrollHeight);
  }, [lines]);
  return (
    <div
      ref={box}
      className="lines mono"
      role="log"
      aria-live="off"
      aria-label={label}
      tabIndex={0}
      onScroll={({ currentTarget: { scrollHeight, scrollTop, clientHeight } }) => {
        isAtEnd.current = scrollHeight - scrollTop - clientHeight < LINE_PX;
      }}
    >
      <div style={{ height: list.getTotalSize(), paddingTop: inSight[0]?.start, lineHeight: `${LINE_PX}px` }}>
        {inSight
          .flatMap(({ index }) => lines[index] ?? [])
          .map((line) => (
            <Row key={line.key} line={line} />
          ))}
      </div>
    </div>
  );
}

export function Log({ status }: { readonly status: TargetStatus }) {
  if (mayOperate(useSession(), status.target)) return <FollowedLog status={status} />;
  return <p className="notice">A log needs the role operate or steward:{status.target}.</p>;
}

function FollowedLog({ status: { target, incarnations } }: { readonly status: TargetStatus }) {
  const [filter, setFilter] = useState('');
  const [previous, setPrevious] = useState(false);
  const [paused, setPaused] = useState<readonly ShownLine[] | null>(null);
  const [tries, setTries] = useState(0);
  const hasRun = incarnations.some(({ activation }) => activation !== null);
  const turn = [useFleet()?.daemon.startedAt, useIsStale(), hasRun, tries].join();
  const { lines, ended } = useLog(target, previous, turn);
  const wanted = filter.toLowerCase();
  const all = paused ?? lines ?? [];
  const shown =
    wanted === '' ? all : all.filter(({ source, text }) => `${source} ${text}`.toLowerCase().includes(wanted));
  return (
    <section className="card log">
      <div className="row">
        <input
          type="search"
          aria-label="Filter"
          placeholder="Filter"
          onChange={(event) => setFilter(event.target.value)}
        />
        <button type="button" onClick={() => setPaused(paused === null ? all : null)}>
          {paused === null ? 'Pause' : 'Resume'}
        </button>
        <label>
          <input
            type="checkbox"
            onChange={(event) => {
              setPrevious(event.target.checked);
              setPaused(null);
            }}
          />{' '}
          Previous launch
        </label>
        <span className="muted">
          {lines === null
            ? 'Nothing read yet'
            : `${shown.length} of ${all.length} lines; the last ${LINES_LIMIT} are kept`}
          {paused !== null && ', paused'}
        </span>
        {ended !== false && (
          <button type="button" onClick={() => setTries(tries + 1)}>
            Not following: try again
          </button>
        )}
      </div>
      {typeof ended === 'object' &&
        (ended.code === 'log-absent' ? (
          <p className="muted sentence">
            {ended.reason}. The last lines of a failed build or rehearsal stand under Overview.
          </p>
        ) : (
          <Refusal refusal={ended} />
        ))}
      {(all.length > 0 || typeof ended !== 'object') && <Lines lines={shown} label={`Log of ${target}`} />}
    </section>
  );
}
