import { type Answer, answered, type CopyProgress, declined, type RefusalAnswer } from '@idunn/client';
import type { Context } from '../context.ts';
import { liveArea } from '../follow/live-area.ts';
import { printable } from '../render/print.ts';

type Problem = { readonly schema: 'idunn.refusal/v1'; readonly refusal: RefusalAnswer };

/** Progress is only for a terminal, because cron would mail it. */
export const showsProgress = ({ environment, json }: Context): boolean => !json && environment.err.terminal;

/** Shows in one line the progress that `work` reports. */
export async function withProgressLine<T>(
  context: Context,
  work: (onProgress: (text: string) => void) => Promise<T>,
): Promise<T> {
  if (!showsProgress(context)) return work(() => {});
  const area = liveArea(context.environment.err);
  return work((text) => area.draw([`  ${printable(text)}`])).finally(() => area.draw([]));
}

/** Waits for the result of a call that copies data, and meanwhile shows its progress in one line. */
export async function awaitCopy<Event extends { readonly schema: string }>(
  context: Context,
  call: Promise<Answer<AsyncIterable<Event>>>,
): Promise<Answer<Exclude<Event, CopyProgress | Problem>>> {
  const events = await call;
  if (!events.ok) return events;
  const area = liveArea(context.environment.err);
  for await (const event of events.value) {
    if ('text' in event) {
      if (showsProgress(context)) area.draw([`  ${printable(String(event.text))}`]);
      continue;
    }
    area.draw([]);
    if ('refusal' in event) return { ok: false, refusal: event.refusal as RefusalAnswer };
    return answered(event as Exclude<Event, CopyProgress | Problem>);
  }
  area.draw([]);
  return declined('daemon-unreachable', 'the daemon went away before it had finished', 'Run the command again.');
}
