import { type ReactNode, useLayoutEffect, useRef } from 'react';

interface TabsProps {
  readonly label: string;
  readonly current: string;
  /** Links, one of which has `aria-current="page"`. */
  readonly children: ReactNode;
}

/** One line of tabs. Where they do not fit, the line scrolls, and the current tab moves to its middle. */
export function Tabs({ label, current, children }: TabsProps) {
  const line = useRef<HTMLElement>(null);
  useLayoutEffect(() => {
    const tab = line.current?.querySelector<HTMLElement>('[aria-current="page"]');
    // `scrollIntoView` would scroll the page too.
    if (tab) line.current?.scrollTo(tab.offsetLeft - (line.current.clientWidth - tab.offsetWidth) / 2, 0);
  }, [current]);
  return (
    <nav ref={line} className="tabs" aria-label={label}>
      {children}
    </nav>
  );
}
