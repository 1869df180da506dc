import type { BindingDocument } from '../binding/parse.ts';
import { faultAt } from '../configuration/document.ts';
import type { ConfigFault } from '../configuration/fault.ts';
import type { RecipeDocument } from '../recipe/parse.ts';
import type { HostFacts } from './host-facts.ts';

/** I1: only a control group shows that a companion has ended with the rest of its activation. */
export function checkCompanions(
  { recipe, document }: RecipeDocument,
  bound: BindingDocument,
  { endsProvable = true }: HostFacts,
): readonly ConfigFault[] {
  const { process: companions = [], service } = recipe;
  const sealed = companions.flatMap(({ interpreter: name }, index) => {
    if (name === undefined || name === service?.interpreter) return [];
    if (bound.binding.interpreter[name]?.input === undefined) return [];
    const message = `"${name}" is a pinned input, and only the interpreter of [service] is sealed`;
    const grant = bound.document.place(['interpreter', name, 'input']);
    return [faultAt(document, ['process', index, 'interpreter'], 'not-admitted', message, grant)];
  });
  if (endsProvable || companions.length === 0) return sealed;
  const message = '[[process]] needs control groups, and the daemon cannot make any on this machine';
  return [...sealed, faultAt(document, ['process', 0], 'join-needs-control-group', message)];
}
