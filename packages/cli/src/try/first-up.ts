// A service's first deployment confirms what `init` only guessed, and corrects what a trial finds wrong.

import { isAbsolute, join, relative } from 'node:path';
import { type Answer, answered, declined, type RefusalAnswer } from '@idunn/client';
import { NO_TRIAL_HERE, RECIPE, type TrialResult, unsafeIn } from '@idunn/init';
import { GUESS_MARK } from '@idunn/kernel';
import type { Context } from '../context.ts';
import { recipeGit } from '../edge/recipe-git.ts';
import { targetIn } from '../init/again.ts';
import { openWorkTree } from '../init/work-tree.ts';
import type { ProjectOptions } from '../project/options.ts';
import { short } from '../render/format.ts';
import { printLines } from '../render/print.ts';
import { styleOf } from '../render/style.ts';
import { isByInit } from './commit.ts';
import { APPLY_BY_HAND, offerPatch, type TriedRef } from './correct.ts';
import { observe, type TrialSubject } from './observe.ts';
import { renderTrial } from './render.ts';

type FirstDeployment = Pick<TrialSubject, 'target' | 'ref'>;

/** Runs a trial after the daemon has refused a recipe with untried guesses. Returns the ref to deploy next. */
export async function confirmGuesses(
  context: Context,
  deployment: FirstDeployment,
  why: RefusalAnswer,
  options: ProjectOptions & { readonly cache?: boolean },
): Promise<Answer<TriedRef>> {
  const { environment, client, json, server } = context;
  const { commit, origin, recipe } = why.detail as { commit: string; origin: string; recipe?: string };
  const isLocalOrigin = server === undefined && isAbsolute(origin);
  const subjectIn = (directory?: string) => trialSubject(context, deployment, directory, recipe);
  const subject = (await subjectIn(options.from)) ?? (isLocalOrigin ? await subjectIn(origin) : null);
  if (subject === null) return { ok: false, refusal: why };

  const git = await recipeGit(environment, subject.tree.directory);
  // A trial of a corrected recipe must not confirm a commit that lacks the correction.
  if ((await git.has(commit)) && !(await git.isCommitted(RECIPE, commit))) {
    const intent = `${deployment.target} would be deployed at ${short(commit)}`;
    const reason = `${intent}, whose recipe is not the one in this clone`;
    return declined(why.code, reason, 'Push or merge your recipe, or check out that commit. Then run idunn up again.');
  }

  if (!json && subject.recipe.includes('[tools]'))
    environment.err.write('Installing the language, unless this machine has it…\n');
  // Plan before the trial, because a plan names every missing value at once and needs no build.
  const planned = await client.anyPlan(deployment.target, deployment.ref);
  // A restricted key may deploy, but may not plan or run a trial. Its user gets the original refusal.
  if (!planned.ok) return planned.refusal.code === 'access-denied' ? { ok: false, refusal: why } : planned;

  const tried = await observe(context, subject, { isBrief: true });
  const unpatched = answered({ ref: deployment.ref, triedCommit: commit });
  if (!tried.ok) {
    if (!NO_TRIAL_HERE.test(tried.refusal.code)) return tried;
    printLines(environment.err, [`warning: the guesses of idunn init were not tried: ${tried.refusal.reason}`]);
    return unpatched;
  }

  const { corrections, findings, buildFailure } = tried.value;
  // The deployment would repeat the failed build, so refuse. With `--no-cache` it may still succeed, because it leaves
  // out the caches that the trial used.
  if (buildFailure !== undefined) return options.cache === false ? unpatched : { ok: false, refusal: buildFailure };
  if (corrections.length > 0 || findings.some(({ kind }) => kind === 'fault' || kind === 'question'))
    printTrial(context, tried.value);

  const unsafe = unsafeIn(tried.value);
  const offered =
    corrections.length > 0 && unsafe.length === 0
      ? await offerPatch(context, subject, tried.value, options)
      : answered({ remedy: unsafe[0]?.remedy ?? APPLY_BY_HAND });
  if (!offered.ok) return offered;
  if ('triedCommit' in offered.value) return answered(offered.value);

  const blockers = [...corrections.filter(({ isNeeded }) => isNeeded), ...unsafe];
  if (blockers.length === 0) {
    if (corrections.length > 0 && !json)
      printLines(environment.err, ['Deploying without the patch. idunn try --apply writes it.']);
    return unpatched;
  }
  return declined(
    'guess-unconfirmed',
    `the recipe of ${deployment.target} has guesses, ` +
      `and a trial found that ${blockers.map(({ what }) => what).join('; ')}`,
    `${offered.value.remedy} To deploy it as it is, delete the lines that begin "${GUESS_MARK}".`,
  );
}

/**
 * After a failed first start: shows what a trial finds, if `init` wrote the recipe in this directory. Returns what to
 * deploy next, or `null` if nothing was corrected.
 */
export async function correctFailure(
  context: Context,
  deployment: FirstDeployment,
  options: ProjectOptions & { readonly operationId?: string },
): Promise<Answer<TriedRef | null>> {
  const subject = await trialSubject(context, deployment, options.from);
  if (subject === null || !isByInit(subject.recipe)) return answered(null);
  const tried = await observe(context, subject, { isBrief: true });
  if (!tried.ok) return answered(null);
  printTrial(context, tried.value);
  if (tried.value.corrections.length === 0) return answered(null);

  // A caller that passes --operation-id expects one transaction, so do not offer to patch and deploy again.
  const offered =
    options.operationId === undefined && unsafeIn(tried.value).length === 0
      ? await offerPatch(context, subject, tried.value, options)
      : answered({ remedy: APPLY_BY_HAND });
  if (!offered.ok) return offered;
  if ('triedCommit' in offered.value) return answered(offered.value);
  printLines(context.environment.err, [offered.value.remedy]);
  return answered(null);
}

function printTrial({ environment, json }: Context, result: TrialResult): void {
  if (!json) printLines(environment.err, [...renderTrial(result, styleOf(environment, environment.err)), '']);
}

/**
 * Collects what a trial needs. Returns `null` unless the directory has the service's recipe, without uncommitted
 * changes. `path` is the recipe's path from the repository's root. If it is given, `directory` may be anywhere in that
 * repository.
 */
async function trialSubject({ environment }: Context, { target, ref }: FirstDeployment, directory?: string, path = '') {
  const here = await openWorkTree(environment, directory);
  const toRecipeDirectory =
    here.ok && path.endsWith(RECIPE) ? relative(here.value.facts.prefix, path.slice(0, -RECIPE.length)) : '';
  const tree =
    here.ok && toRecipeDirectory !== ''
      ? await openWorkTree(environment, join(here.value.directory, toRecipeDirectory))
      : here;
  if (!tree.ok || tree.value.recipe === null) return null;
  const { recipe, facts } = tree.value;
  const isCommitted = await (await recipeGit(environment, tree.value.directory)).isCommitted(RECIPE);
  const isServiceRecipe = targetIn(recipe) === target && !recipe.includes('[static_release]');
  return isCommitted && isServiceRecipe ? { target, ref, recipe, facts, tree: tree.value } : null;
}
