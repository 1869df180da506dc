// During a first `up`, applies a trial's corrections and commits them, so that they can be deployed.
import { type Answer, answered, declined } from '@idunn/client';
import { RECIPE, type TrialResult } from '@idunn/init';
import type { Context } from '../context.ts';
import { push } from '../deploy/push.ts';
import { recipeGit } from '../edge/recipe-git.ts';
import { recipeIn, type WorkTree } from '../init/work-tree.ts';
import type { ProjectOptions } from '../project/options.ts';
import { dialogueOf } from '../project/questions.ts';
import { short } from '../render/format.ts';
import { printLines } from '../render/print.ts';
import { styleOf } from '../render/style.ts';
import { pushToOrigin, routeOfCommits } from './commit.ts';
import { patchFiles, renderPatch } from './patch-files.ts';
import { giveValues } from './values.ts';

export const APPLY_BY_HAND = 'Run idunn try --apply, commit the recipe, and run idunn up again.';

/** What to deploy after a trial. */
export interface TriedRef {
  readonly ref: string | null;
  readonly triedCommit: string;
}

/** Shows the patch, asks, applies it and commits the recipe. If nothing was written, `remedy` says how to go on. */
export async function offerPatch(
  context: Context,
  { target, tree }: { readonly target: string; readonly tree: WorkTree },
  result: TrialResult,
  options: ProjectOptions,
): Promise<Answer<TriedRef | { readonly remedy: string }>> {
  const { environment, json } = context;
  const byHand = (why: string) => answered({ remedy: `The patch is not applied: ${why}. ${APPLY_BY_HAND}` });
  const dialogue = dialogueOf(environment, options);
  const preview = await patchFiles(context, tree, result);
  if (!preview.ok) return byHand(preview.refusal.reason);
  if (!json || dialogue !== null)
    printLines(environment.err, [...renderPatch(preview.value, styleOf(environment, environment.err)), '']);

  const route = await routeOfCommits(context, target, tree.directory, options);
  const isNeeded = result.corrections.some((correction) => correction.isNeeded);
  if (preview.value.faults.length > 0)
    return answered({ remedy: 'The patch does not fit the files. Edit them by hand.' });
  // A mere improvement must not make the deployment wait for a push.
  if (route === 'origin' && !isNeeded) return byHand('it would need a push');
  if (options.ref !== undefined) return byHand('--ref names the commit to deploy');
  // The patch must go on top of the tried commit. Otherwise it would deploy code that the user has not asked for.
  if (route === 'none' || tree.facts.commit !== result.commit) return byHand('another branch or commit is checked out');
  if (dialogue === null)
    return answered({ remedy: `Add --yes to idunn up ${target}, to apply the patch and commit it.` });

  const agreed = await dialogue.confirm('Apply this patch, commit the recipe, and deploy?', true);
  if (!agreed.ok) return agreed;
  if (!agreed.value) return answered({ remedy: APPLY_BY_HAND });

  const git = await recipeGit(environment, tree.directory);
  if ((await git.head()) !== result.commit || (await recipeIn(tree.directory)).recipe !== tree.recipe) {
    const reason = 'the recipe or the commit has changed since the trial began, so nothing was written';
    return declined('init-not-written', reason, 'Run the command again.');
  }
  const written = await patchFiles(context, tree, result, { apply: true });
  if (!written.ok) return written;

  const reasons = result.corrections.map(({ what, change }) => `- ${what}: ${change}`);
  const message = [`Correct how ${target} is deployed`, '', 'A trial by idunn up found:', ...reasons].join('\n');
  const isChanged = !(await git.isCommitted(RECIPE));
  const commit = isChanged ? await git.commit([RECIPE], message) : answered(result.commit);
  if (!commit.ok) return commit;
  dialogue.say(`The patch is applied${isChanged ? `, and committed as ${short(commit.value)}` : ''}.`);

  if (isChanged && route !== 'read') {
    const sent = await (route === 'origin'
      ? pushToOrigin(dialogue, git, target)
      : push(context, target, { from: tree.directory, ref: commit.value, mayHaveChanges: true }));
    if (!sent.ok) return sent;
  }
  const valuesGiven = await giveValues(context, target, tree.directory, dialogue);
  return valuesGiven.ok ? answered({ ref: commit.value, triedCommit: commit.value }) : valuesGiven;
}
