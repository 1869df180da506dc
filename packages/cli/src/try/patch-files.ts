// Applies a trial's corrections to the recipe and the binding, on whichever machines they lie.
import { join } from 'node:path';
import { type Answer, answered, declined } from '@idunn/client';
import { patchedBinding, patchedRecipe, RECIPE, type TrialResult, withoutAsked, withoutGuessMarks } from '@idunn/init';
import { placeInFleet } from '@idunn/install/setup';
import { makeOwnDirectory, replaceFile } from '@idunn/install/system';
import { messageOf } from '@idunn/kernel';
import type { Context } from '../context.ts';
import { checkFiles } from '../edge/check-files.ts';
import { type Difference, differencesOf, targetIn, textAt } from '../init/again.ts';
import { bindingFileOf } from '../init/drafts.ts';
import { renderDifferences } from '../init/render.ts';
import type { WorkTree } from '../init/work-tree.ts';
import { jsonOf } from '../remote/greeting.ts';
import { runThrough } from '../remote/run-on-server.ts';
import type { SshTunnel } from '../remote/tunnel.ts';
import { renderFault } from '../render/refusal.ts';
import type { Style } from '../render/style.ts';
import { faultsOf } from './render.ts';

export interface CheckedPatch {
  readonly patch: readonly Difference[];
  /** Mistakes in the patched files. Such files are not written. */
  readonly faults: Awaited<ReturnType<typeof checkFiles>>['faults'];
}

export const renderPatch = ({ patch, faults }: CheckedPatch, style: Style): string[] => [
  ...renderDifferences(patch, style, 'patch'),
  ...faults.flatMap((one) => ['', ...renderFault(one, style)]),
];

/** Works out the patch from the binding as it is now. With `apply` it also writes both files. */
export async function patchFiles(
  context: Context,
  tree: WorkTree,
  result: TrialResult,
  { apply = false }: { readonly apply?: boolean } = {},
): Promise<Answer<CheckedPatch>> {
  const { environment, located, server } = context;
  if (server !== undefined) return patchOnServer(context, server, { ...tree, trial: result }, apply);
  const target = targetIn(tree.recipe) ?? '';
  const fleet = await placeInFleet(environment, { fleet: located.directory, port: 0 }, target);
  if (!fleet.ok) return fleet;
  const { stateRoot } = fleet.value;
  const patched = (path: string, before: string, edit: typeof patchedBinding) => {
    const text = edit(before, result.corrections, stateRoot);
    return { path, before, text: faultsOf(result).length === 0 ? withoutGuessMarks(text) : text };
  };
  const bindingFile = bindingFileOf(located.directory, target);
  const recipe = patched(join(tree.directory, RECIPE), tree.recipe ?? '', patchedRecipe);
  const binding = patched(bindingFile, (await textAt(bindingFile)) ?? '', patchedBinding);
  const { faults } = await checkFiles({
    fleet: { directory: located.directory, text: null },
    recipe: { file: recipe.path, text: withoutAsked(recipe.text, binding.text) },
    binding: { file: binding.path, text: binding.text },
  });
  const checked = answered({ patch: differencesOf([recipe, binding]), faults });
  if (!apply) return checked;
  if (faults[0] !== undefined) return declined('init-not-written', faults[0].message, 'Run idunn try again.');
  try {
    // Write the binding first. If writing the recipe then fails, the binding's unused grants do no harm.
    if (binding.text.includes(stateRoot) && !binding.before.includes(stateRoot)) await makeOwnDirectory(stateRoot);
    if (binding.text !== binding.before) await replaceFile(binding.path, binding.text, true);
    if (recipe.text !== recipe.before) await tree.writeRecipe(recipe.text);
    return checked;
  } catch (error) {
    const remedy = 'Correct the permissions or free some space, and run the command again.';
    return declined('init-not-written', messageOf(error), remedy);
  }
}

/** The server's `try --for-up` calls `patchFiles`, and prints its answer. An older server refuses the option. */
async function patchOnServer(
  { environment }: Context,
  server: SshTunnel,
  tree: WorkTree,
  apply: boolean,
): Promise<Answer<CheckedPatch>> {
  let output = '';
  const out = { terminal: false, columns: environment.out.columns, write: (text: string) => void (output += text) };
  const argv = ['try', '--json', '--for-up', ...(apply ? ['--apply'] : [])];
  const ran = await runThrough({ ...environment, argv, out }, server, { workTree: tree });
  if (!ran.ok) return ran;
  const answer = Object(jsonOf(output)) as object;
  if ('ok' in answer) return answer as Answer<CheckedPatch>;
  return declined('host-version-mismatch', `${server.name} did not take the patch`, 'Run idunn try --apply.');
}
