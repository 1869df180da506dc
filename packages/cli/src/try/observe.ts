import { type Answer, answered, declined } from '@idunn/client';
import { runTrial, type StartOnce, type TrialResult } from '@idunn/init';
import type { Context } from '../context.ts';
import type { WorkTreeContent } from '../init/work-tree.ts';
import { printable } from '../render/print.ts';

const LINE_CHARACTERS = 80;

export interface TrialSubject {
  readonly target: string;
  readonly ref: string | null;
  readonly recipe: string;
  readonly facts: WorkTreeContent['facts'];
}

/** Has the daemon start the app as often as the trial needs, and shows the progress. */
export async function observe(context: Context, subject: TrialSubject): Promise<Answer<TrialResult>> {
  const { environment, client, json } = context;
  const { target, ref, recipe, facts } = subject;
  const say = (line: string): void => void (json || environment.err.write(`${printable(line)}\n`));
  const stop = new AbortController();
  const forget = environment.onInterrupt(() => stop.abort());
  const startOnce: StartOnce = async (request, trying) => {
    if (trying.length > 0) say(`Starting it again, with: ${trying.join('; ')}`);
    const events = await client.try({ target, ref, ...request }, stop.signal);
    if (!events.ok) return events;
    let step = '';
    for await (const event of events.value) {
      if (event.schema === 'idunn.observation/v1') return answered(event);
      if (event.schema !== 'idunn.try-progress/v1') return { ok: false, refusal: event.refusal };
      if (event.step !== step && trying.length === 0) say(`  ${event.step}: ${event.text.slice(0, LINE_CHARACTERS)}`);
      step = event.step;
    }
    if (stop.signal.aborted) environment.endInterrupted();
    return declined('daemon-unreachable', 'the trial ended without a result', 'Run idunn try again.');
  };
  say(`Trying ${target} on throwaway data, without a network after the build.`);
  try {
    return await runTrial(recipe, facts, startOnce);
  } finally {
    forget();
  }
}
