import type { EventAnswer, LogEnd, LogLine, RefusalAnswer, TransactionAnswer } from '@idunn/client';
import { useEffect, useState, useSyncExternalStore } from 'react';
import { request, stream } from '../../api.ts';
import { after } from '../../clock.ts';
import { withEvent } from './progress.ts';

export const LINES_LIMIT = 2_000;
const FIRST_LINES = 200;
const DRAW_EVERY_MS = 100;
const COLOURS = /\p{Cc}\[[0-9;?]*[A-Za-z]/gu;

export interface ShownLine {
  readonly key: number;
  readonly at: string;
  readonly source: string;
  readonly text: string;
}

let lastKey = 0;
const lineOf = (at: string, source: string, text: string): ShownLine => ({
  key: ++lastKey,
  at,
  source,
  text: text.replaceAll(COLOURS, ''),
});

/** Keeps the newest lines, and renders them at most ten times a second however fast they arrive. */
function lineBuffer(draw: (lines: readonly ShownLine[]) => void, signal: AbortSignal) {
  let lines: readonly ShownLine[] = [];
  let isDue = false;
  return (more: readonly ShownLine[], { replace = false } = {}): void => {
    lines = (replace ? more : lines.concat(more)).slice(-LINES_LIMIT);
    if (isDue) return;
    isDue = true;
    after(DRAW_EVERY_MS, () => {
      isDue = false;
      if (!signal.aborted) draw(lines);
    });
  };
}

function onVisibility(tell: () => void): () => void {
  document.addEventListener('visibilitychange', tell);
  return () => document.removeEventListener('visibilitychange', tell);
}

/** A browser allows six connections across all tabs, so a hidden tab opens no stream. */
const useIsVisible = (): boolean => useSyncExternalStore(onVisibility, () => !document.hidden);

const outputOf = (events: readonly EventAnswer[]): ShownLine[] =>
  events.flatMap((event) => (event.event === 'progress' ? lineOf(event.at, event.step, event.text) : []));

/** Follows one transaction to its end. */
export function useTransaction(id: string) {
  const [tx, setTx] = useState<TransactionAnswer | null>(null);
  const [output, setOutput] = useState<readonly ShownLine[]>([]);
  const [refusal, setRefusal] = useState<RefusalAnswer | null>(null);
  const isOver =
    tx !== null && tx.result !== null && tx.result.outcome !== 'operator-required' && tx.phase !== 'draining';
  const follows = useIsVisible() && !isOver;
  useEffect(() => {
    if (!follows) return undefined;
    const following = new AbortController();
    // Use a signal that never aborts, because the last lines render after the outcome has closed the stream.
    const add = lineBuffer(setOutput, new AbortController().signal);
    const hear = (data: unknown, name: string): void => {
      if (name === 'snapshot') return setTx(data as TransactionAnswer);
      if (name === 'output') return add(outputOf(data as EventAnswer[]), { replace: true });
      const event = data as EventAnswer;
      if (event.event === 'progress') return add(outputOf([event]));
      return setTx((before) => before && withEvent(before, event));
    };
    const path = `/v1/events?transaction=${encodeURIComponent(id)}&output=true`;
    void stream(path, hear, following.signal).then(setRefusal);
    return () => following.abort();
  }, [id, follows]);
  return { tx, output, refusal };
}

/**
 * Follows the logs of all the target's processes. A new `turn` restarts the stream. `ended` is `true` if the stream
 * broke off.
 */
export function useLog(target: string, previous: boolean, turn: string) {
  const [lines, setLines] = useState<readonly ShownLine[] | null>(null);
  const [ended, setEnded] = useState<RefusalAnswer | boolean>(false);
  const isVisible = useIsVisible();
  // Keep the lines while the daemon is unreachable, but clear them when the view switches to the other launch.
  useEffect(() => setLines(null), [previous]);
  useEffect(() => {
    if (!isVisible) return undefined;
    const following = new AbortController();
    const { signal } = following;
    const add = lineBuffer(setLines, signal);
    async function read(): Promise<RefusalAnswer | boolean> {
      const path = `/v1/targets/${target}/logs/entries?lines=${FIRST_LINES}&${previous ? 'previous' : 'follow'}=true`;
      const answer = await request(path, { signal });
      if (!answer.ok) return answer.refusal;
      add([]);
      const reader = answer.value.body?.pipeThrough(new TextDecoderStream()).getReader();
      for (let rest = ''; ; ) {
        const chunk = await reader?.read().catch(() => null);
        if (chunk?.value === undefined) return !previous;
        const texts = (rest + chunk.value).split('\n');
        rest = texts.pop() ?? '';
        add(texts.slice(-LINES_LIMIT).flatMap((text) => entryOf(JSON.parse(text) as LogLine | LogEnd)));
      }
    }
    setEnded(false);
    void read().then((end) => signal.aborted || setEnded(end));
    return () => following.abort();
  }, [target, previous, turn, isVisible]);
  return { lines, ended };
}

function entryOf(entry: LogLine | LogEnd): ShownLine[] {
  if (!('line' in entry)) return [];
  const { writtenBefore, process, replica, line } = entry;
  return [lineOf(writtenBefore, replica === undefined ? process : `${process} ${replica}`, line)];
}
