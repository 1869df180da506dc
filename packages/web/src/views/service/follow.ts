import type { LogEnd, LogLine, RefusalAnswer } from '@idunn/client';
import { useEffect, useState, useSyncExternalStore } from 'react';
import { request } from '../../api.ts';
import { after } from '../../clock.ts';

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
