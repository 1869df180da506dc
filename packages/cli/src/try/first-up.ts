// A service's first deployment confirms what `init` only guessed, and explains a failure by a trial.
import { join } from 'node:path';
import { GUESS_MARK, RECIPE, type TrialResult } from '@idunn/init';
import type { Context } from '../context.ts';
import type { FollowOptions } from '../follow/follow.ts';
import { reject } from '../follow/submit.ts';
import { targetIn, textAt } from '../init/again.ts';
import { openWorkTree } from '../init/work-tree.ts';
import { printLines } from '../render/print.ts';
import { styleOf } from '../render/style.ts';
import { observe, type TrialSubject } from './observe.ts';
import { faultsOf, renderTrial } from './render.ts';

/** The deployment itself notices an app that does not start, but not one that loses data or is unsafe. */
const UNNOTICED = /^(?:writes |debug$|public key$)/;
/** This machine, caller or daemon can never do a trial. After any other refusal, the next `up` may. */
const NO_TRIAL_HERE = /^(?:feature-not-yet-supported|operator-only|request-invalid|sandbox-|bubblewrap-)/;
const OF_THE_PROGRAM = /^(?:candidate-|rehearsal-failed|migration-(?:rehearsal-)?failed|process-exited)/;

export async function firstUp(
  context: Context,
  target: string,
  ref: string | null,
  deploy: (follow?: FollowOptions) => Promise<number>,
): Promise<number> {
  const { environment, client, located, json, server } = context;
  const subject = await subjectOf(context, target, ref);
  if (subject === null) return deploy();
  const tell = (result: TrialResult): void => {
    const next = result.corrections.length === 0 ? [] : ['', 'idunn try shows this patch, and --apply writes it.'];
    if (!json)
      printLines(environment.err, [...renderTrial(result, styleOf(environment, environment.err)), ...next, '']);
  };
  const binding = server === undefined ? await textAt(join(located.directory, 'bindings', `${target}.toml`)) : '';
  // A plan names every missing value at once, and needs no build.
  if (`${subject.recipe}${binding}`.includes(GUESS_MARK) && (await client.anyPlan(target, ref)).ok) {
    const tried = await observe(context, subject, { isBrief: true });
    if (!tried.ok) {
      if (!NO_TRIAL_HERE.test(tried.refusal.code)) return reject(context, target, tried.refusal);
      printLines(environment.err, [`warning: the guesses of idunn init were not tried: ${tried.refusal.reason}`]);
      return deploy();
    }
    const wrong = [
      ...tried.value.corrections.filter(({ isNeeded }) => isNeeded),
      ...faultsOf(tried.value).filter(({ id }) => UNNOTICED.test(id)),
    ];
    const { corrections, findings } = tried.value;
    if (corrections.length > 0 || findings.some(({ kind }) => kind === 'fault' || kind === 'question'))
      tell(tried.value);
    if (wrong.length === 0) return deploy();
    return reject(context, target, {
      code: 'guess-unconfirmed',
      reason: `the recipe of ${target} has guesses, and a trial found that ${wrong.map(({ what }) => what).join('; ')}`,
      remedy: `Run idunn try --apply, and commit. To deploy it as it is, delete the lines that begin "${GUESS_MARK}".`,
    });
  }
  let code = '';
  const exit = await deploy({ onOutcome: ({ refusal }) => void (code = refusal?.code ?? '') });
  if (json || !OF_THE_PROGRAM.test(code)) return exit;
  const tried = await observe(context, subject);
  if (tried.ok) tell(tried.value);
  return exit;
}

/** `null` unless this directory has the service's recipe, as `init` wrote it and as it is committed. */
async function subjectOf({ environment }: Context, target: string, ref: string | null): Promise<TrialSubject | null> {
  const tree = await openWorkTree(environment);
  if (!tree.ok) return null;
  const { recipe, facts } = tree.value;
  const isCommitted = facts.tracked.includes(RECIPE) && facts.changed?.includes(RECIPE) !== true;
  const isOurs = recipe?.includes('Written by idunn init') === true && !recipe.includes('[static_release]');
  return isCommitted && isOurs && targetIn(recipe) === target ? { target, ref, recipe, facts } : null;
}
