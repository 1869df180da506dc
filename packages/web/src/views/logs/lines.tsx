import type { LogLine } from '@idunn/client';
import { useVirtualizer } from '@tanstack/react-virtual';
import { memo, type ReactNode, useCallback, useLayoutEffect, useRef } from 'react';
import { after, now } from '../../clock.ts';

const LINE_PX = 18;
const TIME = new Intl.DateTimeFormat(undefined, { timeStyle: 'medium', hourCycle: 'h23' });
const DAY = new Intl.DateTimeFormat(undefined, { month: 'short', day: 'numeric' });
const LINES_LIMIT = 2_000;
const DRAW_EVERY_MS = 100;
const COLOURS = /\p{Cc}\[[0-9;?]*[A-Za-z]/gu;

export interface ShownLine {
  readonly key: number;
  readonly at: string;
  readonly source: string;
  readonly text: string;
  readonly mark: LogLine['mark'];
}

let lastKey = 0;
export const lineOf = (at: string, source: string, text: string, mark?: LogLine['mark']): ShownLine => ({
  key: ++lastKey,
  at,
  source,
  mark,
  text: text.replaceAll(COLOURS, ''),
});

/** Keeps the newest lines, and renders them at most ten times a second however fast they arrive. */
export function lineBuffer(draw: (lines: readonly ShownLine[]) => void, signal: AbortSignal) {
  let lines: readonly ShownLine[] = [];
  let isDue = false;
  return (more: readonly ShownLine[]): void => {
    lines = lines.concat(more).slice(-LINES_LIMIT);
    if (isDue) return;
    isDue = true;
    after(DRAW_EVERY_MS, () => {
      isDue = false;
      if (!signal.aborted) draw(lines);
    });
  };
}

function highlighted(text: string, searched: string): ReactNode {
  if (searched === '') return text;
  const pattern = new RegExp(`(${searched.replaceAll(/[\\^$.*+?()[\]{}|]/g, '\\$&')})`, 'iu');
  return text.split(pattern).map((piece, index) => (index % 2 === 0 ? piece : <mark key={index}>{piece}</mark>));
}

interface LinesProps {
  readonly lines: readonly ShownLine[];
  readonly label: string;
  /** The text to highlight. */
  readonly searched: string;
}

const Row = memo(
  ({ line: { at, source, text }, searched }: { readonly line: ShownLine; readonly searched: string }) => (
    <>
      <span className="muted">
        {DAY.format(new Date(at)) !== DAY.format(now()) && `${DAY.format(new Date(at))} `}
        {TIME.format(new Date(at))} {source.padEnd(7)}
      </span>{' '}
      {highlighted(text, searched)}
    </>
  ),
);

/** Renders only the visible lines, and follows new ones while the user is scrolled to the end. */
export function Lines({ lines, label, searched }: LinesProps) {
  const box = useRef<HTMLDivElement>(null);
  const isAtEnd = useRef(true);
  const lastTop = useRef(0);
  const list = useVirtualizer({
    count: lines.length,
    getScrollElement: () => box.current,
    estimateSize: () => LINE_PX,
    getItemKey: useCallback((index: number) => lines[index]?.key ?? 0, [lines]),
    overscan: 10,
  });
  const inSight = list.getVirtualItems();
  useLayoutEffect(() => {
    if (isAtEnd.current) box.current?.scrollTo(0, box.current.scrollHeight);
  }, [lines, list.getTotalSize()]);
  return (
    <div
      ref={box}
      className="lines mono"
      role="log"
      aria-live="off"
      aria-label={label}
      tabIndex={0}
      onScroll={({ currentTarget: { scrollHeight, scrollTop, clientHeight } }) => {
        // Stop following only if the user scrolls up. Being away from the end proves nothing, because the list grows
        // when a wrapped line is measured.
        isAtEnd.current &&= scrollTop >= lastTop.current;
        isAtEnd.current ||= scrollHeight - scrollTop - clientHeight < LINE_PX;
        lastTop.current = scrollTop;
      }}
    >
      <div style={{ height: list.getTotalSize(), paddingTop: inSight[0]?.start, lineHeight: `${LINE_PX}px` }}>
        {inSight.map(({ index, key }) => (
          <div key={key} ref={list.measureElement} data-index={index} data-mark={lines[index]?.mark}>
            {lines[index] && <Row line={lines[index]} searched={searched} />}
          </div>
        ))}
      </div>
    </div>
  );
}
