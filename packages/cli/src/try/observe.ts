import { type Answer, answered, declined } from '@idunn/client';
import { likelyCause } from '@idunn/client/steps';
import { errorLineOf } from '@idunn/client/words';
import { runTrial, type StartOnce, type TrialResult } from '@idunn/init';
import type { Context } from '../context.ts';
import { stepText } from '../follow/stage-reporter.ts';
import { stepLines } from '../follow/step-lines.ts';
import type { WorkTreeContent } from '../init/work-tree.ts';
import { printable } from '../render/print.ts';
import { isByInit } from './commit.ts';

const LINE_CHARACTERS = 120;

/** The maximum length of a temporary progress line. It is short, because a line that wraps cannot be erased. */
const PASSING_CHARACTERS = 60;

export interface TrialSubject {
  readonly target: string;
  readonly ref: string | null;
  readonly recipe: string;
  readonly facts: WorkTreeContent['facts'];
}

/**
 * Has the daemon start the app as often as the trial needs, and shows the progress. With `isBrief` on a terminal, each
 * progress line overwrites the previous one.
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
    if (clear === '') say(line);
    else environment.err.write(`${clear}${printable(line).slice(0, PASSING_CHARACTERS)}`);
  };
  const steps = stepLines(environment, (note) =>
    show(`  ${stepText({ ...note, text: note.text.replaceAll('\n', ' ') }).slice(0, LINE_CHARACTERS)}`),
  );
  const stop = new AbortController();
  const forget = environment.onInterrupt(() => stop.abort());
  const startOnce: StartOnce = async (request, trying) => {
    if (trying.length > 0) show(`Starting it again, with: ${trying.join('; ')}`);
    const events = await client.try({ target, ref, ...request }, stop.signal);
    if (stop.signal.aborted) environment.endInterrupted();
    if (!events.ok) return events;
    for await (const event of events.value) {
      if (event.schema === 'idunn.observation/v1') return answered(event);
      if (event.schema !== 'idunn.try-progress/v1') return { ok: false, refusal: event.refusal };
      if (trying.length === 0) steps.add(event);
    }
    if (stop.signal.aborted) environment.endInterrupted();
    return declined('daemon-unreachable', 'the trial ended without a result', 'Run idunn try again.');
  };
  say(`Trying ${target} on throwaway data, without a network after the build.`);
  try {
    const tried = await runTrial(recipe, facts, startOnce);
    return tried.ok ? answered(withBuildExplained(tried.value, recipe)) : tried;
  } finally {
    steps.stop();
    if (clear !== '') environment.err.write(clear);
    forget();
  }
}

/** A failed build has one finding. Adds the error line to it, and the remedy that a deployment would show. */
function withBuildExplained(result: TrialResult, recipe: string): TrialResult {
  if (result.buildFailure === undefined) return result;
  const author =
    isByInit(recipe) && recipe.includes('[[step]]')
      ? 'idunn init wrote the build’s steps, so the app may be sound. '
      : '';
  const buildFailure = { ...result.buildFailure, remedy: author + result.buildFailure.remedy };
  const remedy = [likelyCause(buildFailure) ?? [], buildFailure.remedy].flat().join(' ');
  const error = errorLineOf(buildFailure);
  const findings = result.findings.map((one) => ({ ...one, what: error ? `${one.what}: ${error}` : one.what, remedy }));
  return { ...result, buildFailure, findings };
}
