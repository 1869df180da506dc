// Small components and helpers that the timeline's views share.
import './timeline.css';
import { type ReactNode, useLayoutEffect, useRef, useState } from 'react';

const SIGNS = {
  good: 'm4.5 8.3 2.4 2.4 4.6-5',
  bad: 'm5.2 5.2 5.6 5.6m0-5.6-5.6 5.6',
  warn: 'M8 4.5v4m0 3v.1',
  running: 'M8 3.5A4.5 4.5 0 1 1 3.5 8',
  plain: 'M8 7a1 1 0 1 0 .01 0',
};
const COLOURS = /\p{Cc}\[[0-9;?]*[A-Za-z]/gu;

export const withoutColours = (text: string): string => text.replaceAll(COLOURS, '');

export function reveal(element: HTMLElement | null): void {
  element?.scrollIntoView({ block: 'nearest' });
}

export const Sign = ({ tone }: { readonly tone: keyof typeof SIGNS }) => (
  <svg className={`sign ${tone === 'running' ? 'info' : tone}`} viewBox="0 0 16 16" aria-hidden="true">
    <path d={SIGNS[tone]} />
  </svg>
);

/** A collapsible section. It renders its content only while open, because the content may send requests. */
export function Disclosure(props: {
  readonly summary: ReactNode;
  readonly isOpen?: boolean;
  readonly children: ReactNode;
}) {
  const [isOpen, setOpen] = useState(false);
  return (
    <details className="disclosure" open={props.isOpen} onToggle={(event) => setOpen(event.currentTarget.open)}>
      <summary>{props.summary}</summary>
      {isOpen && <div className="stack">{props.children}</div>}
    </details>
  );
}

/** A program's output. It follows new lines while the reader is at its end. */
export function Output({ lines, label }: { readonly lines: readonly string[]; readonly label: string }) {
  const box = useRef<HTMLPreElement>(null);
  const isAtEnd = useRef(true);
  useLayoutEffect(() => {
    if (isAtEnd.current) box.current?.scrollTo(0, box.current.scrollHeight);
  }, [lines]);
  return (
    <pre
      ref={box}
      className="step-output"
      role="log"
      aria-live="off"
      aria-label={label}
      tabIndex={0}
      onScroll={({ currentTarget: { scrollHeight, scrollTop, clientHeight } }) => {
        isAtEnd.current = scrollHeight - scrollTop - clientHeight < 2;
      }}
    >
      {withoutColours(lines.join('\n'))}
    </pre>
  );
}
