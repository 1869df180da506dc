// The settings that most often keep a first deployment from going live. Pure.
import type { FirstDeploymentAnswer } from '@idunn/client';
import { type Binding, type BindingDocument } from '@idunn/config';
import { withSetting } from '@idunn/config/toml';
import { quoted, tomlOrEmpty, valueAt, withRecipe } from '@idunn/init';
import { machineReach } from '../../access/page/machine-reach.ts';

type Correctable = FirstDeploymentAnswer['settings'];

/**
 * The settings that the page may correct. The page cannot change a committed recipe, or choose what an app that reaches
 * the machine shows to visitors.
 */
export function correctableIn(binding: Binding): Correctable {
  const { compose, source, route } = binding;
  if (route === undefined || machineReach({ binding }).length > 0) return {};
  if (compose !== undefined) return { website: compose.website ?? 'app', health: compose.health ?? '' };
  const recipe = tomlOrEmpty(source.fallback?.recipe ?? '');
  const recipeValue = (...path: string[]): string =>
    String((valueAt(recipe, path) as string | number | undefined) ?? '');
  const isImage = source.image !== undefined;
  const hasPath = isImage ? route.protocol === 'http' : recipeValue('health', 'path') !== '';
  return {
    ...(isImage && { containerPort: recipeValue('service', 'port') }),
    ...(hasPath && { health: recipeValue('health', 'path') }),
  };
}

/** Writes the wanted settings into the binding's text, where they are correctable and differ. */
export function withCorrected({ binding, document }: BindingDocument, wanted: Correctable): string {
  const current = correctableIn(binding);
  let { text } = document;
  for (const key of ['website', 'containerPort', 'health'] as const) {
    const value = wanted[key];
    if (value === undefined || current[key] === undefined || value === current[key]) continue;
    if (binding.compose !== undefined) text = withSetting(text, 'compose', key, value === '' ? null : quoted(value));
    else if (key === 'health') text = withRecipe(text, (recipe) => withHealthPath(recipe, value || '/'));
    else text = withRecipe(text, (recipe) => withSetting(recipe, 'service', 'port', value || null));
  }
  return text;
}

/** Sets a recipe's health path. It drops the list of statuses, which was meant for the old path. */
const withHealthPath = (recipe: string, path: string): string =>
  Object.entries({ kind: '"http"', path: quoted(path), status: null }).reduce(
    (text, [key, value]) => withSetting(text, 'health', key, value),
    recipe,
  );
