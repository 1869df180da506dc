import type { DoctorCheck } from '@idunn/client';
import { FEATURES, type Fleet, placesOfBinding, refusedCell, type TargetPlace } from '@idunn/config';

/**
 * No configuration file asks for these commands, so planning cannot refuse them. An operator would learn of them only
 * in an emergency.
 */
const COMMANDS = ['backup', 'exec', 'maintenance'] as const;

/** Names the commands that the table of combinations refuses for each target. */
export function combinationChecks(
  { bindings }: Pick<Fleet, 'bindings'>,
  placesOfMachine: (machine: string) => readonly TargetPlace[],
): readonly DoctorCheck[] {
  const lacks = [...bindings].flatMap(([target, { binding }]) => {
    const places = [...placesOfBinding(binding), ...placesOfMachine(binding.node)];
    const applies = { backup: binding.state !== undefined, exec: true, maintenance: binding.route !== undefined };
    const refused = COMMANDS.filter((feature) => applies[feature] && refusedCell(feature, places) !== null);
    return refused.length === 0 ? [] : `${target}: ${refused.map((feature) => FEATURES[feature]).join(', ')}`;
  });
  if (lacks.length === 0) return [];
  const remedy = 'docs/reference/combinations.md names the way out of each.';
  return [{ check: 'combinations', verdict: 'note', detail: `not available for ${lacks.join('; ')}`, remedy }];
}
