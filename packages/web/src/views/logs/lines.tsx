import { useVirtualizer } from '@tanstack/react-virtual';
import { memo, useCallback, useLayoutEffect, useRef } from 'react';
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
}

let lastKey = 0;
export const lineOf = (at: string, source: string, text: string): ShownLine => ({
  key: ++lastKey,
  at,
  source,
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

const Row = memo(({ line: { at, source, text } }: { readonly line: ShownLine }) => (
  <>
    <span className="muted">
      {DAY.format(new Date(at)) !== DAY.format(now()) && `${DAY.format(new Date(at))} `}
      {TIME.format(new Date(at))} {source.padEnd(7)}
    </span>{' '}
    {text}
  </>
));

/** Renders only the visible lines, and follows new ones while the user is scrolled to the end. */
export function Lines({ lines, label }: { readonly lines: readonly ShownLine[]; readonly label: string }) {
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
        // A wrapped line moves the end away once it is measured, so only scrolling up stops the following.
        isAtEnd.current &&= scrollTop >= lastTop.current;
        isAtEnd.current ||= scrollHeight - scrollTop - clientHeight < LINE_PX;
        lastTop.current = scrollTop;
      }}
    >
      <div style={{ height: list.getTotalSize(), paddingTop: inSight[0]?.start, lineHeight: `${LINE_PX}px` }}>
        {inSight.map(({ index, key }) => (
          <div key={key} ref={list.measureElement} data-index={index}>
            {lines[index] && <Row line={lines[index]} />}
          </div>
        ))}
      </div>
    </div>
  );
}
