// Reads the variables of a binding, compares them with what is deployed, and decides how a new value is written.

import type { ChangeVariablesRequest, VariableList, VariableSetting } from '@idunn/client';
import { looksSecret } from '@idunn/client/words';
import {
  type Binding,
  type BoundVariable,
  boundSecrets,
  givenVariables,
  type Plan,
  sharedNameOf,
  slotsOfVariable,
  type WrittenVariable,
} from '@idunn/config';
import { type Outcome, ok, refusal, refused } from '@idunn/kernel';
import { SECRET_NAME } from '@idunn/kernel/text';

export const boundTo = ({ environment }: Binding, name: string): BoundVariable | null =>
  Object.hasOwn(environment, name) ? (environment[name] ?? null) : null;

export function settingOf(bound: BoundVariable | null): VariableSetting | null {
  if (bound === null) return null;
  if (typeof bound === 'string') return { kind: slotsOfVariable(bound).length > 0 ? 'slots' : 'text', value: bound };
  if ('slot' in bound) return { kind: 'slots', value: `{${bound.slot}}` };
  return 'text' in bound ? { kind: 'text', value: bound.text } : { kind: 'secret', value: bound.secret };
}

/**
 * Lists a binding's variables, and says of each whether the serving plan has it yet. `hasNewValue` names the secrets
 * that changed after the service started.
 */
export function listVariables(
  binding: Binding,
  served: Plan | null,
  hasNewValue: ReadonlySet<string>,
): VariableList['variables'] {
  const secrets = new Map(
    (served?.launch.secrets ?? []).flatMap(({ name, variables = [] }) => variables.map((one) => [one, name] as const)),
  );
  const plain = new Map(Object.entries(served?.launch.environment ?? {}));
  const given = givenVariables([], binding);
  const stateOf = (name: string, bound: BoundVariable): VariableList['variables'][number]['state'] => {
    const [setting, running] = [settingOf(bound), plain.get(name)];
    if (served === null) return 'pending';
    if (running === undefined && !secrets.has(name)) return given.includes(name) ? 'pending' : 'not-asked';
    // A value with placeholders is not compared, because the plan holds it already expanded.
    const isSame =
      setting?.kind === 'secret'
        ? secrets.get(name) === setting.value && !hasNewValue.has(setting.value)
        : setting?.kind === 'slots' ||
          (running !== undefined && 'literal' in running && running.literal === setting?.value);
    return isSame ? 'deployed' : 'pending';
  };

  const names = new Set([...Object.keys(binding.environment), ...plain.keys(), ...secrets.keys()]);
  return [...names].toSorted().map((name) => {
    const [bound, shared] = [boundTo(binding, name), sharedNameOf(binding, name)];
    const state = bound === null ? 'pending' : stateOf(name, bound);
    return { name, setting: settingOf(bound), state, ...(shared && { shared }) };
  });
}

export const isPublic = (bound: BoundVariable | null): boolean =>
  typeof bound === 'object' && bound !== null && 'text' in bound && bound.public === true;

/**
 * The name of the secret for a variable that only looks secret. It must replace no other secret, and Idunn's own have
 * names in lower case.
 */
export function freeSecretName(binding: Binding, variable: string): string {
  const taken = new Set(boundSecrets(binding).map(({ name }) => name));
  let name = /^[A-Z]/.test(variable) ? variable : `env.${variable}`;
  while (taken.has(name)) name = `env.${name}`;
  return name;
}

export type Secrecy = Pick<ChangeVariablesRequest, 'secret' | 'plain' | 'public'>;

/** The value to write into the binding for one variable. `null` removes the variable. */
export function writtenFor(
  binding: Binding,
  { name, value }: ChangeVariablesRequest['variables'][number],
  { secret = false, plain = [], public: readable = [], force = false }: Secrecy & Pick<ChangeVariablesRequest, 'force'>,
): Outcome<WrittenVariable | null> {
  const before = settingOf(boundTo(binding, name));
  if (before?.kind === 'slots' && !force) {
    const reason = `Idunn fills ${name} of ${binding.target} in at each start: it is ${JSON.stringify(before.value)}.`;
    return refused(refusal('variable-has-slot', reason));
  }
  if (value === null) return ok(null);
  // A variable that was a secret stays one. Its new value must not end up in the binding, and so in plans.
  if ((!secret || plain.includes(name)) && before?.kind !== 'secret') {
    const isGuessed = value !== '' && looksSecret(name, value);
    if (isPublic(boundTo(binding, name)) || (isGuessed && readable.includes(name)))
      return ok({ text: value, public: true });
    return ok(isGuessed ? { secret: freeSecretName(binding, name) } : { text: value });
  }
  if (value === '') {
    const remedy = `For an empty text, run idunn env unset ${binding.target} ${name}, and set it again.`;
    return refused(refusal('secret-input-invalid', `${name} is a secret, which cannot be empty.`, { remedy }));
  }
  if (before?.kind === 'secret') return ok({ secret: before.value });
  return ok({ secret: SECRET_NAME.test(name) ? name : `env.${name}` });
}
