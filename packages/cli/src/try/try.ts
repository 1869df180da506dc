import { join } from 'node:path';
import { type Answer, answered, declined } from '@idunn/client';
import { RECIPE, SERVER_SECRET, type TrialResult } from '@idunn/init';
import { shellQuoted } from '@idunn/install/shell';
import { type CommonOptions, type Context, openContext, refuse } from '../context.ts';
import { push } from '../deploy/push.ts';
import type { Environment } from '../edge/environment.ts';
import { EXIT } from '../exit.ts';
import { offerDaemon } from '../fleet/offer-daemon.ts';
import { targetIn } from '../init/again.ts';
import { valueCommands } from '../init/value-commands.ts';
import { openWorkTree, type WorkTree } from '../init/work-tree.ts';
import { cloneHere } from '../project/name-meaning.ts';
import { someFiles } from '../render/format.ts';
import { printJson, printLines } from '../render/print.ts';
import { hasNoOrigin } from './commit.ts';
import { observe } from './observe.ts';
import { patchFiles, renderPatch } from './patch-files.ts';
import { faultsOf, renderTrial, verdictOf } from './render.ts';

export interface TryOptions extends CommonOptions {
  readonly repository?: string;
  readonly apply?: boolean;
}

/** `idunn try`: starts the app on throwaway data, and prints one patch for what it has seen. */
export async function tryApp(environment: Environment, options: TryOptions): Promise<number> {
  const sent = environment.caller?.workTree;
  const tree = sent === undefined ? await openWorkTree(environment, options.repository) : answered(sent);
  const context = await openContext(environment, options);
  if (context.ok && sent?.trial !== undefined) {
    printJson(environment, await patchFiles(context.value, sent, sent.trial, options));
    return EXIT.done;
  }
  const exit = !tree.ok ? tree : context.ok ? await tryTree(context.value, tree.value, options) : context;
  return exit.ok ? exit.value : refuse(environment, options.json ?? false, exit.refusal);
}

/** Sends the commit to a service that has no origin, and returns the ref to try. */
export async function refToTry(context: Context, tree: WorkTree): Promise<Answer<string | null>> {
  const target = targetIn(tree.recipe);
  const project =
    target === null ? await (await cloneHere(context.environment, tree.directory))?.clone.service() : null;
  if (project) {
    const reason = `${project} is a Compose project, and has no recipe to try`;
    return declined('recipe-missing', reason, 'Run idunn up. It rehearses each new version on a copy first.');
  }
  if (target === null) {
    return declined('recipe-missing', `${join(tree.directory, RECIPE)} names no service`, 'Run idunn init first.');
  }
  if (!(await hasNoOrigin(context.client, target))) return answered(null);
  // The command came from a laptop, which has already pushed the commit.
  if (context.environment.caller !== undefined) return answered(tree.facts.commit);
  return push(context, target, { from: tree.directory, preview: true, mayHaveChanges: true });
}

async function tryTree(context: Context, tree: WorkTree, options: TryOptions): Promise<Answer<number>> {
  const { environment, json, style } = context;
  const noDaemon = await offerDaemon(context, {});
  if (noDaemon !== null) return { ok: false, refusal: noDaemon };
  const ref = await refToTry(context, tree);
  if (!ref.ok) return ref;

  const [target, recipe] = [targetIn(tree.recipe) ?? '', tree.recipe ?? ''];
  const changed = (tree.facts.changed ?? []).filter((path) => path !== RECIPE);
  if (changed.length > 0)
    printLines(environment.err, [`Not committed, so no part of this trial: ${someFiles(changed)}.`]);
  const tried = await observe(context, { target, ref: ref.value, recipe, facts: tree.facts });
  if (!tried.ok) return tried;
  const result = tried.value;

  const checked = await patchFiles(context, tree, result);
  if (!checked.ok) return checked;
  const { patch, faults } = checked.value;
  if (!json) printLines(environment.out, [...renderTrial(result, style), ...renderPatch(checked.value, style), '']);

  const applied = patch.length > 0 && faults.length === 0 && (options.apply ?? (await agrees(context)));
  const written = applied ? await patchFiles(context, tree, result, { apply: true }) : answered(null);
  if (!written.ok) return written;

  const isPatched = applied || !result.corrections.some(({ isNeeded }) => isNeeded);
  const works = isPatched && faults.length + faultsOf(result).length === 0;
  // Suggest no commands if the files have faults, because each fault is shown with its own remedy.
  const next = faults.length > 0 ? [] : await nextCommands(context, tree, result, applied);
  if (json)
    printJson(environment, { schema: 'idunn.try/v1', target, works, applied, patch, faults, next, ...shownOf(result) });
  else {
    const verdict = works ? verdictOf(target, result, style) : null;
    const lines = [...(applied ? ['The patch is applied.'] : []), ...(verdict === null ? [] : [verdict])];
    const commands = next.length === 0 ? [] : [style.bold('Next'), ...next.map((words) => `  ${words}`)];
    printLines(environment.out, [...lines, ...commands]);
  }
  return answered(works ? EXIT.done : EXIT.failed);
}

const shownOf = ({ findings, corrections, buildFailure: _inFindings, ...rest }: TrialResult): object => ({
  ...rest,
  findings: findings.map(({ kind, what, remedy, output }) => ({ kind, what, remedy, output })),
  corrections: corrections.map(({ what, change, isNeeded }) => ({ what, change, isNeeded })),
});

async function agrees({ environment, json }: Context): Promise<boolean> {
  const answer = json ? null : await environment.ask('Apply this patch, with its grants in the binding? [y/N] ');
  return /^y(?:es)?$/i.test(answer?.trim() ?? '');
}

async function nextCommands(
  { environment, located, client }: Context,
  { recipe, facts }: WorkTree,
  result: TrialResult,
  isApplied: boolean,
): Promise<readonly string[]> {
  const flag = located.by === '--fleet' ? ` --fleet ${shellQuoted(located.directory)}` : '';
  const [idunn, target] = [environment.caller?.idunn ?? `idunn${flag}`, targetIn(recipe) ?? ''];
  if (!isApplied && result.corrections.length > 0) return [`${idunn} try --apply`];
  const values = valueCommands(idunn, target, result.asked);
  if (faultsOf(result).length > 0) return [...values, `${idunn} try`];
  const list = await client.secrets(target);
  const lacksLogin = list.ok && list.value.secrets.some(({ name, version }) => name === SERVER_SECRET && !version);
  const isCommitted = !isApplied && facts.tracked.includes(RECIPE) && facts.changed?.includes(RECIPE) !== true;
  const pushes = environment.caller === undefined && (await hasNoOrigin(client, target));
  return [
    ...values,
    ...(lacksLogin ? [`${idunn} postgres setup ${target}`] : []),
    ...(isCommitted
      ? []
      : [`git add ${facts.recipeIgnoredBy ? '-f ' : ''}${RECIPE}`, `git commit -m "Say how ${target} is deployed"`]),
    `${idunn} up ${target}${pushes ? ' --from .' : ''}`,
  ];
}
