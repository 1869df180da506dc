// Runs the trial of a first `idunn up` for the page. It uses the service's own recipe, because the page may not send
// one.
import type { Requester } from '@idunn/authority';
import type { FirstTrial } from '@idunn/client';
import { type BindingDocument, isFromGit } from '@idunn/config';
import {
  NO_TRIAL_HERE,
  patchedRecipe,
  RECIPE,
  runTrial,
  type StartOnce,
  type TrialResult,
  unsafeIn,
  withoutGuessMarks,
} from '@idunn/init';
import { type Outcome, ok, type Refusal, refusal, refused } from '@idunn/kernel';
import { onPage } from '../../apps/new-service/remedies.ts';
import { readCommit } from '../../apps/new-service/repository.ts';
import { lockedRefusal, whyReadAtLaunch } from '../../apps/variables/locks.ts';
import { type FirstDeps, readCorrectable } from './progress.ts';

/**
 * What the last trial of each service found. A request to correct names a trial by its id, and so cannot bring edits of
 * its own.
 */
export type FirstTrials = Map<string, KeptTrial>;

export interface KeptTrial {
  readonly id: string;
  readonly bindingText: string;
  readonly isCommitted: boolean;
  readonly result: TrialResult;
  /** With the corrections, the commit may be deployed as it is. */
  readonly confirms: boolean;
}

interface Request {
  readonly target: string;
  readonly by: Requester;
  readonly progress: (step: string, text: string) => void;
}

export async function tryFirst(deps: FirstDeps, trials: FirstTrials, request: Request): Promise<Outcome<FirstTrial>> {
  const [{ context, parts, signal }, { target }] = [deps, request];
  const bound = await readCorrectable(deps, target);
  if (!bound.ok) return bound;
  const read = await readSources(deps, bound.value);
  if (!read.ok) return read;
  const [{ commit, committed }, { source }] = [read.value, bound.value.binding];
  // A trial invents values for what the binding does not grant. So plan first, to prove that nothing is missing.
  const planned = await parts.plan(target, commit, signal);
  if (!planned.ok) return planned;

  const recipe = committed ?? source.fallback?.recipe ?? '';
  const tried = await runTrial(recipe, read.value, starter(deps, request, commit));
  const header = { schema: 'idunn.first-trial/v1', id: context.machine.ids.fresh('trial') } as const;
  if (!tried.ok) {
    if (!NO_TRIAL_HERE.test(tried.refusal.code)) return refused(tried.refusal as Refusal);
    await confirmTried(deps, target, commit);
    const what = `Idunn could not start the app: ${tried.refusal.reason}`;
    const findings = [{ what, remedy: 'You can deploy without a trial.', output: '' }];
    return ok({ ...header, id: null, works: false, corrections: [], findings, asked: [], recipe: null });
  }

  const result = tried.value;
  if (result.buildFailure !== undefined) return refused(result.buildFailure as Refusal);
  const faults = result.findings.filter(({ kind }) => kind === 'fault');
  const needed = result.corrections.filter(({ isNeeded }) => isNeeded);
  // A value from the page reaches the app even if its recipe does not ask for it.
  const needsCommit =
    committed !== null && needed.some(({ edits }) => edits.some(({ kind }) => kind !== 'asked' && kind !== 'grant'));
  // For a committed recipe, drop optional corrections unless a commit is needed anyway, so that they force no push.
  const corrections = committed === null || needsCommit ? result.corrections : needed;
  const confirms = !needsCommit && unsafeIn(result).length === 0;

  trials.set(target, {
    id: header.id,
    bindingText: bound.value.document.text,
    isCommitted: committed !== null,
    result: { ...result, corrections },
    confirms,
  });
  const patched = patchedRecipe(recipe, corrections);
  return ok({
    ...header,
    works: needed.length + faults.length + result.asked.length === 0,
    corrections: corrections.map(({ what, change }) => ({ what, change })),
    findings: result.findings
      .filter(({ kind }) => kind !== 'seen')
      .map(({ what, remedy = '', output = '' }) => ({ what, remedy: onPage(remedy), output })),
    asked: result.asked.map(({ name }) => name),
    recipe: needsCommit
      ? { path: source.recipe, text: faults.length > 0 ? patched : withoutGuessMarks(patched) }
      : null,
  });
}

/** Lets the commit be deployed in spite of its guesses. */
export async function confirmTried({ parts, signal }: FirstDeps, target: string, commit: string): Promise<void> {
  await parts.whyUntried?.({ target, ref: commit, triedCommit: commit }, signal);
}

async function readSources({ drivers, signal }: FirstDeps, { binding: { target, source, compose } }: BindingDocument) {
  if (compose !== undefined || !isFromGit(source) || !source.recipe.endsWith(RECIPE)) {
    const remedy = 'Deploy it without a trial.';
    return refused(refusal('feature-not-yet-supported', `Idunn cannot run a trial of ${target}.`, { remedy }));
  }
  const prefix = source.recipe.slice(0, -RECIPE.length).replace(/\/$/, '');
  const branch = { origin: source.origin, ref: source.ref, target };
  return drivers.source.look(branch, (view) => readCommit(view, prefix), signal);
}

function starter({ parts, signal }: FirstDeps, { target, by, progress }: Request, ref: string): StartOnce {
  return async (request, trying) => {
    if (signal.aborted)
      return { ok: false, refusal: { code: 'interrupted', reason: 'The trial was stopped.', remedy: '' } };
    // Check the variables' names, because they come from the app's output. Idunn's wrappers read some variables before
    // they drop their privileges.
    const locked = lockedRefusal(
      Object.entries(request.variables ?? {}).map(([name, value]) => [
        name,
        whyReadAtLaunch(name, typeof value === 'string' ? value : JSON.stringify(value)),
      ]),
    );
    if (trying.length > 0) progress('start', `once more (${trying.join('; ')})`);
    const outcome =
      locked ??
      (await parts.try({ ...request, target, ref, by }, signal, ({ step, text }) => {
        if (trying.length === 0 && text !== '') progress(step, text);
      }));
    return outcome as Awaited<ReturnType<StartOnce>>;
  };
}
