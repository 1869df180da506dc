import type { Binding } from '@idunn/config';
import { settingOf } from './settings.ts';

/** The variables whose text names a path in the data directory `from`, each with that path in `to`. */
export function movedToRoot(
  variables: Binding['environment'],
  { from, to }: { readonly from: string; readonly to: string },
): Binding['environment'] {
  const moved: Record<string, Binding['environment'][string]> = {};
  for (const [name, bound] of Object.entries(variables)) {
    const { kind, value = '' } = settingOf(bound) ?? {};
    const text = `${value}/`.replaceAll(`${from}/`, () => `${to}/`).slice(0, -1);
    if (kind === 'text' && text !== value) moved[name] = typeof bound === 'string' ? text : { ...bound, text };
  }
  return moved;
}
