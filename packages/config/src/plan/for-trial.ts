import { SERVER_STORE_KINDS } from '@idunn/kernel';
import type { BindingDocument } from '../binding/parse.ts';
import type { Binding } from '../binding/schema.ts';
import type { TemplatePart } from '../document/slots.ts';
import type { RecipeDocument } from '../recipe/parse.ts';
import { isServerKind } from '../traits.ts';

/** What `idunn try` plans with, in place of the commit's recipe and beside the binding's variables. */
export interface TrialChoices {
  readonly recipe: string;
  readonly variables: Readonly<Record<string, TemplatePart | readonly TemplatePart[] | { readonly random: true }>>;
}

/** The prefix of a secret for which a trial makes up a value. The variable's name follows it. */
const MADE_UP = 'idunn.made-up.';

/**
 * Grants what is harmless in the sandbox: stores, migrations and variables, but no secret. The plan must never be
 * deployed (I11).
 */
export function forTrial(bound: BindingDocument, asked: RecipeDocument, { variables }: TrialChoices) {
  const { binding } = bound;
  const { service, state } = asked.recipe;
  if (service === undefined) return { binding: bound, recipe: asked };
  const madeUp = (name: string) => ({ secret: `${MADE_UP}${name}`.slice(0, 100) });
  const names = [...new Set([...service.required_environment, ...Object.keys(variables)])];
  const environment: Binding['environment'] = {
    ...Object.fromEntries(names.map((name) => [name, madeUp(name)])),
    ...binding.environment,
  };
  for (const [name, value] of Object.entries(variables)) {
    const parts = [value].flat().map((part) => (typeof part === 'object' && 'slot' in part ? `{${part.slot}}` : part));
    environment[name] = parts.every((part) => typeof part === 'string') ? parts.join('') : madeUp(name);
  }
  const server = binding.state?.own_database ? undefined : state?.store.find(({ kind }) => isServerKind(kind));
  const granted: Binding['state'] = state && {
    root: '/nonexistent',
    ...binding.state,
    ...Object.fromEntries(SERVER_STORE_KINDS.map((kind) => [kind, undefined])),
    ...(server && { [server.kind]: { secret: MADE_UP } }),
    overlap: false,
    shared_writers: false,
    transition: 'migrate',
    irreversible_cut: 'permit',
  };
  return {
    binding: {
      ...bound,
      binding: { ...binding, environment, state: granted },
    },
    recipe: { ...asked, recipe: { ...asked.recipe, service: { ...service, required_environment: names } } },
    beforeTrial: bound,
  };
}
