import type { Virtualizer } from '@tanstack/react-virtual';
import { type DOMAttributes, useEffect, useRef } from 'react';

/**
 * The browser's End key aims at the list's estimated height, and stops short if the last rows turn out taller.
 * These handlers keep the list at its end while rows are measured, until the user moves again.
 */
export function useEndKey(list: Virtualizer<HTMLElement, Element>): DOMAttributes<HTMLElement> {
  const isAtEnd = useRef(false);
  const heightPx = list.getTotalSize();
  useEffect(() => {
    if (isAtEnd.current && heightPx > 0) list.scrollToEnd();
  }, [list, heightPx]);
  const release = (): void => {
    isAtEnd.current = false;
  };
  return {
    onWheel: release,
    onPointerDown: release,
    onBlur: release,
    onKeyDown: (event) => {
      isAtEnd.current = event.key === 'End';
      if (!isAtEnd.current) return;
      event.preventDefault();
      list.scrollToEnd();
    },
  };
}
