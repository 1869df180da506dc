import type { ChangeVariablesRequest } from '@idunn/client';
import { type Binding, sharedNameOf, withSharedVariable } from '@idunn/config';
import { type Outcome, ok, refusal, refused } from '@idunn/kernel';
import type { SecretStore } from '@idunn/system';
import { readShared } from '../shared/store.ts';

/** Turns `shared` of a request into the variables to set, with the values that this machine has now. */
export async function variablesFromShared(
  secrets: SecretStore,
  wanted: NonNullable<ChangeVariablesRequest['shared']>,
): Promise<Outcome<Pick<ChangeVariablesRequest, 'variables' | 'secret' | 'plain'>>> {
  const stored = await readShared(secrets, 'variable');
  if (!stored.ok) return stored;
  const [variables, plain] = [[] as ChangeVariablesRequest['variables'], [] as string[]];
  for (const [name, sharedName] of Object.entries(wanted)) {
    const shared = stored.value.get(sharedName);
    if (shared === undefined) {
      const remedy = `Set it first with idunn env set --shared ${sharedName}=VALUE, or see idunn env list --shared.`;
      return refused(refusal('shared-not-set', `This machine has no shared variable ${sharedName}.`, { remedy }));
    }
    variables.push({ name, value: shared.value });
    if (!shared.isSecret) plain.push(name);
  }
  return ok({ variables, secret: true, plain });
}

/**
 * Edits `[shared_variables]` for one changed variable. A value of the service's own ends the sharing, and needs `force`.
 * Going back to an earlier value does not end it, so the next change of the shared variable arrives.
 */
export function withSharing(
  text: string,
  binding: Binding,
  { shared, previous, from, force }: ChangeVariablesRequest,
  { name, isRemoved }: { readonly name: string; readonly isRemoved: boolean },
): Outcome<string> {
  const before = sharedNameOf(binding, name);
  if (shared !== undefined)
    return ok(before === shared[name] ? text : withSharedVariable(text, name, shared[name] ?? null));
  if (before === undefined) return ok(text);
  if (isRemoved || force === true) return ok(withSharedVariable(text, name, null));
  if ((previous ?? from) !== undefined) return ok(text);
  return refused(refusal('variable-shared', `${name} of ${binding.target} comes from the shared variable ${before}.`));
}
