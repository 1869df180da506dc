// A service's first deployment confirms what `init` only guessed, and explains a failure by a trial.

import { isAbsolute, join, relative } from 'node:path';
import { type Answer, answered, declined, type RefusalAnswer } from '@idunn/client';
import { RECIPE, type TrialResult } from '@idunn/init';
import { GUESS_MARK } from '@idunn/kernel';
import type { Context } from '../context.ts';
import { targetIn } from '../init/again.ts';
import { openWorkTree } from '../init/work-tree.ts';
import { printLines } from '../render/print.ts';
import { styleOf } from '../render/style.ts';
import { observe, type TrialSubject } from './observe.ts';
import { faultsOf, renderTrial } from './render.ts';

/** The deployment itself notices an app that does not start, but not one that loses data or is unsafe. */
const UNNOTICED = /^(?:writes |debug$|public key$)/;
/** This machine, caller or daemon can never do a trial. After any other refusal, the next `up` may. */
const NO_TRIAL_HERE = /^(?:feature-not-yet-supported|operator-only|request-invalid|sandbox-|bubblewrap-)/;

type FirstDeployment = Pick<TrialSubject, 'target' | 'ref'>;

/** Answers the daemon's refusal of untried guesses with a trial. Returns the commit that may now be deployed. */
export async function confirmGuesses(
  context: Context,
  asked: FirstDeployment,
  why: RefusalAnswer,
  from?: string,
): Promise<Answer<string>> {
  const { environment, client, json, server } = context;
  const { commit, origin, recipe } = why.detail as { commit: string; origin: string; recipe?: string };
  const isHere = server === undefined && isAbsolute(origin);
  const subjectIn = (directory?: string) => subjectOf(context, asked, directory, recipe);
  const subject = (await subjectIn(from)) ?? (isHere ? await subjectIn(origin) : null);
  if (subject === null) return { ok: false, refusal: why };
  if (!json && environment.err.terminal && subject.recipe.includes('[tools]'))
    environment.err.write('Installing the language, unless this machine has it…\n');
  // A plan names every missing value at once, and needs no build.
  const planned = await client.anyPlan(asked.target, asked.ref);
  // A restricted key may deploy, but neither plan nor try.
  if (!planned.ok) return planned.refusal.code === 'access-denied' ? { ok: false, refusal: why } : planned;
  const tried = await observe(context, subject, { isBrief: true });
  if (!tried.ok) {
    if (!NO_TRIAL_HERE.test(tried.refusal.code)) return tried;
    printLines(environment.err, [`warning: the guesses of idunn init were not tried: ${tried.refusal.reason}`]);
    return answered(commit);
  }
  const { corrections, findings } = tried.value;
  const wrong = [
    ...corrections.filter(({ isNeeded }) => isNeeded),
    ...faultsOf(tried.value).filter(({ id }) => UNNOTICED.test(id)),
  ];
  if (corrections.length > 0 || findings.some(({ kind }) => kind === 'fault' || kind === 'question'))
    tell(context, tried.value);
  if (wrong.length === 0) return answered(commit);
  return declined(
    'guess-unconfirmed',
    `the recipe of ${asked.target} has guesses, and a trial found that ${wrong.map(({ what }) => what).join('; ')}`,
    `Run idunn try --apply, and commit. To deploy it as it is, delete the lines that begin "${GUESS_MARK}".`,
  );
}

/** Shows what a trial finds, if the service has never been live and `init` wrote the recipe in this directory. */
export async function explainFailure(context: Context, asked: FirstDeployment): Promise<void> {
  const subject = await subjectOf(context, asked);
  if (subject === null || !subject.recipe.includes('Written by idunn init')) return;
  const status = await context.client.status(asked.target);
  const known = status.ok ? status.value.targets[0] : undefined;
  if (known === undefined || (known.admitted ?? known.static ?? known.down)) return;
  const tried = await observe(context, subject);
  if (tried.ok) tell(context, tried.value);
}

function tell({ environment, json }: Context, result: TrialResult): void {
  const next = result.corrections.length === 0 ? [] : ['', 'idunn try shows this patch, and --apply writes it.'];
  if (!json) printLines(environment.err, [...renderTrial(result, styleOf(environment, environment.err)), ...next, '']);
}

/**
 * `null` unless the directory has the service's recipe as it is committed.
 * With `path`, the recipe's path from the repository's top, any directory of that repository will do.
 */
async function subjectOf({ environment }: Context, { target, ref }: FirstDeployment, directory?: string, path = '') {
  const here = await openWorkTree(environment, directory);
  const way = here.ok && path.endsWith(RECIPE) ? relative(here.value.facts.prefix, path.slice(0, -RECIPE.length)) : '';
  const tree = here.ok && way !== '' ? await openWorkTree(environment, join(here.value.directory, way)) : here;
  if (!tree.ok || tree.value.recipe === null) return null;
  const { recipe, facts } = tree.value;
  const isCommitted = facts.tracked.includes(RECIPE) && facts.changed?.includes(RECIPE) !== true;
  const isOurs = targetIn(recipe) === target && !recipe.includes('[static_release]');
  return isCommitted && isOurs ? { target, ref, recipe, facts } : null;
}
