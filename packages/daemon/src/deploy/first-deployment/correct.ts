import type { Requester } from '@idunn/authority';
import type { CorrectFirstRequest } from '@idunn/client';
import type { BindingDocument } from '@idunn/config';
import { dataDirectoryOf, patchedBinding, patchedRecipe, stateRootOf, withRecipe } from '@idunn/init';
import { digestBytes, type Outcome, ok, refusal, refused } from '@idunn/kernel';
import { rewriteBinding } from '@idunn/release';
import { parseEdited } from '../../apps/domains/apply.ts';
import { makeStateDirectories, recordGrant } from '../../apps/new-service/add.ts';
import { isUnused } from '../../apps/new-service/unused.ts';
import { type FirstDeps, readCorrectable } from './progress.ts';
import { withCorrected } from './settings.ts';
import { confirmTried, type FirstTrials, type KeptTrial } from './trial.ts';

/** Corrects a service that has never been live, and deploys nothing. */
export async function correctFirst(
  deps: FirstDeps,
  trials: FirstTrials,
  { target, trial: id, settings = {}, variables = [] }: CorrectFirstRequest & { readonly target: string },
  by: Requester,
): Promise<Outcome<unknown>> {
  const { context, parts } = deps;
  const before = await readCorrectable(deps, target);
  if (!before.ok) return before;
  const trial = id === undefined ? undefined : trials.get(target);
  if (id !== undefined && (trial?.id !== id || trial.bindingText !== before.value.document.text)) {
    const remedy = 'Load the page again, which repeats the trial.';
    return refused(refusal('state-changed', `That trial of ${target} is out of date.`, { remedy }));
  }

  // Store the variables first. If a name is refused, the trial's corrections are then still unapplied for a retry.
  const given = {
    variables: variables.map(({ name, value }) => ({ name, value })),
    secret: true,
    plain: variables.flatMap(({ name, secret }) => (secret ? [] : name)),
  };
  const stored = variables.length === 0 ? null : await parts.variables.change(target, given, by, true);
  if (stored?.ok === false) return stored;

  const bound = await readCorrectable(deps, target);
  if (!bound.ok) return bound;
  const patched = trial === undefined ? bound : await withTrial(deps, bound.value, trial);
  const edited = patched.ok ? parseEdited(deps, bound.value, withCorrected(patched.value, settings)) : patched;
  if (!edited.ok) return edited;

  const [old, { text }] = [before.value.document.text, edited.value.document];
  if (text !== old) {
    const body = { before: digestBytes(old), digest: digestBytes(text) };
    await recordGrant(context, by, { kind: 'binding.corrected', subject: target, body });
    const written = await rewriteBinding(bound.value, text);
    if (!written.ok) return written;
    await context.fleet.read();
  }
  if (trial?.confirms) await confirmTried(deps, target, trial.result.commit);
  trials.delete(target);
  return ok(null);
}

async function withTrial(
  deps: FirstDeps,
  bound: BindingDocument,
  { result: { corrections }, isCommitted }: KeptTrial,
): Promise<Outcome<BindingDocument>> {
  const { fleet, machine } = deps.context;
  const root = stateRootOf(await dataDirectoryOf(fleet.directory, machine.user.uid === 0), bound.binding.target);
  const granted = patchedBinding(bound.document.text, corrections, root);
  const text = isCommitted ? granted : withRecipe(granted, (recipe) => patchedRecipe(recipe, corrections));
  const edited = parseEdited(deps, bound, text);
  if (!edited.ok || bound.binding.state !== undefined || edited.value.binding.state === undefined) return edited;
  // A service's name must not expose existing data, such as /srv/www.
  if (!(await isUnused(root))) {
    const remedy = 'Delete the service, and add it under another name.';
    return refused(refusal('target-name-taken', `${root} is there already, and not empty.`, { remedy }));
  }
  await makeStateDirectories([root]);
  return edited;
}
