import type { ChangeVariablesRequest } from '@idunn/client';
import { nearest } from '@idunn/client/words';
import { type Binding, sharedNameOf, withSharedVariable } from '@idunn/config';
import { type Outcome, ok, refusal, refused } from '@idunn/kernel';
import type { SecretStore } from '@idunn/system';
import { readSharedVariables } from '../shared/store.ts';
import { boundTo, type Secrecy, settingOf } from './settings.ts';

/** Turns `shared` of a request into the variables to set, with the values that this machine has now. */
export async function variablesFromShared(
  secrets: SecretStore,
  wanted: NonNullable<ChangeVariablesRequest['shared']>,
): Promise<Outcome<Pick<ChangeVariablesRequest, 'variables'> & Secrecy>> {
  const stored = await readSharedVariables(secrets);
  if (!stored.ok) return stored;
  const [variables, plain, readable]: [ChangeVariablesRequest['variables'], string[], string[]] = [[], [], []];
  for (const [name, sharedName] of Object.entries(wanted)) {
    const shared = stored.value.get(sharedName);
    if (shared === undefined) {
      const meant = nearest(sharedName, [...stored.value.keys()]);
      const remedy =
        (meant === null ? '' : `Did you mean ${meant}? `) +
        `To create ${sharedName}, run idunn env set --shared ${sharedName}=VALUE, ` +
        `or for a password with idunn env set --shared ${sharedName} --secret.`;
      return refused(refusal('shared-not-set', `This machine has no shared variable ${sharedName}.`, { remedy }));
    }
    variables.push({ name, value: shared.value });
    if (!shared.isSecret) plain.push(name);
    if (shared.isPublic) readable.push(name);
  }
  return ok({ variables, secret: true, plain, public: readable });
}

/**
 * Edits `[shared_variables]` for one changed variable. The service's own value ends the sharing, and needs `force`.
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

/**
 * Refuses a new value for a secret that is the copy of a shared variable. The other services would keep the old value,
 * and an operator who rotates a leaked one would wrongly believe it replaced.
 */
export function whyCopyNotSet(binding: Binding, secrets: readonly string[]): Outcome<never> | null {
  for (const [variable, shared] of Object.entries(binding.shared_variables ?? {})) {
    const setting = settingOf(boundTo(binding, variable));
    if (setting?.kind !== 'secret' || !secrets.includes(setting.value)) continue;
    const reason = `The secret ${setting.value} of ${binding.target} comes from the shared variable ${shared}.`;
    const remedy =
      `Change it for all services with idunn env set --shared ${shared} --secret, or --rotate if it has leaked. ` +
      `For a value of its own: idunn env set ${binding.target} ${variable} --secret --force`;
    return refused(refusal('variable-shared', reason, { remedy }));
  }
  return null;
}
