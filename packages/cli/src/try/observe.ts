import { type Answer, answered, declined } from '@idunn/client';
import { runTrial, type StartOnce, type TrialResult } from '@idunn/init';
import type { Context } from '../context.ts';
import type { WorkTreeContent } from '../init/work-tree.ts';
import { printable } from '../render/print.ts';

const LINE_CHARACTERS = 80;

/** A line that wraps could not be cleared. */
const PASSING_CHARACTERS = 60;

export interface TrialSubject {
  readonly target: string;
  readonly ref: string | null;
  readonly recipe: string;
  readonly facts: WorkTreeContent['facts'];
}

/**
 * Has the daemon start the app as often as the trial needs, and shows the progress.
 * `isBrief` leaves only one line: the steps are shown in passing, and only on a terminal.
 */
export async function observe(
  context: Context,
  subject: TrialSubject,
  { isBrief = false } = {},
): Promise<Answer<TrialResult>> {
  const { environment, client, json } = context;
  const { target, ref, recipe, facts } = subject;
  const say = (line: string): void => void (json || environment.err.write(`${printable(line)}\n`));
  const clear = isBrief && !json && environment.err.terminal ? '\r\u001b[K' : '';
  const show = (line: string): void => {
    if (!isBrief) say(line);
    else if (clear !== '') environment.err.write(`${clear}${printable(line).slice(0, PASSING_CHARACTERS)}`);
  };
  const stop = new AbortController();
  const forget = environment.onInterrupt(() => stop.abort());
  const startOnce: StartOnce = async (request, trying) => {
    if (trying.length > 0) show(`Starting it again, with: ${trying.join('; ')}`);
    const events = await client.try({ target, ref, ...request }, stop.signal);
    if (stop.signal.aborted) environment.endInterrupted();
    if (!events.ok) return events;
    let step = '';
    for await (const event of events.value) {
      if (event.schema === 'idunn.observation/v1') return answered(event);
      if (event.schema !== 'idunn.try-progress/v1') return { ok: false, refusal: event.refusal };
      if (event.step !== step && trying.length === 0) show(`  ${event.step}: ${event.text.slice(0, LINE_CHARACTERS)}`);
      step = event.step;
    }
    if (stop.signal.aborted) environment.endInterrupted();
    return declined('daemon-unreachable', 'the trial ended without a result', 'Run idunn try again.');
  };
  say(`Trying ${target} on throwaway data, without a network after the build.`);
  try {
    return await runTrial(recipe, facts, startOnce);
  } finally {
    if (clear !== '') environment.err.write(clear);
    forget();
  }
}
