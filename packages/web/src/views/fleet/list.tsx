import { useWindowVirtualizer } from '@tanstack/react-virtual';
import { useDeferredValue, useEffect, useRef, useState } from 'react';
import { counted } from '../../components/index.ts';
import { AppCard } from './app-card.tsx';
import type { ListedApp } from './apps.ts';
import type { Ahead } from './order.ts';
import { useSummaries } from './summaries.ts';

const CARD_PX = 104;
/** A list of up to this length is drawn whole, so the browser's search finds all of it. */
const DRAWN_WHOLE = 16;
/**
 * One request fetches `count` summaries, for the visible cards and their neighbours. The range moves by `step` cards,
 * so that scrolling does not send a request for each card.
 */
const SUMMARIES = { count: 48, step: 8 };

/** Renders only the visible cards. The page itself scrolls, so a phone has no scrolling box inside it. */
export function AppList({ apps, ahead }: { readonly apps: readonly ListedApp[]; readonly ahead: Ahead }) {
  const section = useRef<HTMLElement>(null);
  const [topPx, setTopPx] = useState(0);
  useEffect(() => {
    // Track the list's offset, because notices above it come and go.
    const resizing = new ResizeObserver(() => setTopPx(section.current?.offsetTop ?? 0));
    resizing.observe(document.body);
    return () => resizing.disconnect();
  }, []);
  const list = useWindowVirtualizer({
    count: apps.length,
    getItemKey: (index) => apps[index]?.status.target ?? index,
    estimateSize: () => CARD_PX,
    scrollMargin: topPx,
    overscan: apps.length <= DRAWN_WHOLE ? DRAWN_WHOLE : 3,
    // Asking a new card for its height would lay the page out inside React's commit. ResizeObserver reports it before
    // paint.
    measureElement: (card, entry, { measurementsCache }) =>
      Math.round(
        entry?.borderBoxSize[0]?.blockSize ??
          measurementsCache[Number(card.getAttribute('data-index'))]?.size ??
          CARD_PX,
      ),
    initialRect: { width: innerWidth, height: innerHeight },
    useFlushSync: false,
  });
  // Render the cards in a second pass. The first layout loads fonts and styles, and with cards it would block too long.
  const items = useDeferredValue(true, false) ? list.getVirtualItems() : [];
  const from = Math.max(0, Math.floor((items[0]?.index ?? 0) / SUMMARIES.step) - 1) * SUMMARIES.step;
  const summaries = useSummaries(apps.slice(from, from + SUMMARIES.count).map(({ status }) => status));
  const paddingTop = (items[0]?.start ?? topPx) - topPx;
  const paddingBottom = list.getTotalSize() - ((items.at(-1)?.end ?? topPx) - topPx);
  return (
    <section
      ref={section}
      className="services"
      aria-label={`${counted(apps.length, 'service')}, trouble first`}
      style={{ paddingTop, paddingBottom }}
    >
      {items.map(({ key, index }) => (
        <div key={key} ref={list.measureElement} data-index={index} data-service={key}>
          {apps[index] && <AppCard app={apps[index]} ahead={ahead} summary={summaries.get(String(key))} />}
        </div>
      ))}
    </section>
  );
}
