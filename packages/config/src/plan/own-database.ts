import type { BindingDocument } from '../binding/parse.ts';
import type { RecipeDocument } from '../recipe/parse.ts';
import { isServerKind, serverStoreOf } from '../traits.ts';
import { carriesLogin } from './server-store.ts';

interface Documents {
  readonly binding: BindingDocument;
  readonly recipe: RecipeDocument;
}

/**
 * `state.own_database` in place of a server declines the recipe's store in that server. The release command goes
 * too, because its rehearsal would have no copy of that database.
 */
export function withoutDeclinedStore({ binding: bound, recipe: asked }: Documents): Partial<Documents> {
  const { state: granted, ...binding } = bound.binding;
  const { state, ...recipe } = asked.recipe;
  if (granted?.own_database !== true || serverStoreOf(granted) || !state || !recipe.service) return {};
  const store = state.store.filter(({ kind }) => !isServerKind(kind));
  if (store.length === state.store.length) return {};
  const required = recipe.service.required_environment.filter((name) => !carriesLogin(binding.environment[name] ?? ''));
  const service = { ...recipe.service, required_environment: required };
  const hasFiles = store.length > 0;
  return {
    binding: { ...bound, binding: { ...binding, state: hasFiles ? { ...granted, overlap: false } : undefined } },
    recipe: {
      ...asked,
      recipe: { ...recipe, service, release_command: undefined, state: hasFiles ? { ...state, store } : undefined },
    },
  };
}
