import type { BindingDocument } from '../binding/parse.ts';
import { faultAt } from '../document/document.ts';
import type { ConfigFault } from '../document/fault.ts';
import type { RecipeDocument } from '../recipe/parse.ts';
import { headerOf, programsAsked } from '../recipe/schema.ts';
import type { HostFacts } from './host-facts.ts';

/** I1: only a control group can prove that a companion or job exited with the rest of its activation. */
export function checkCompanions(
  { recipe, document }: RecipeDocument,
  bound: BindingDocument,
  { endsProvable = true }: HostFacts,
): readonly ConfigFault[] {
  const [service, ...further] = programsAsked(recipe);
  const sealed = further.flatMap(({ interpreter: name, at }) => {
    if (name === undefined || name === service?.interpreter) return [];
    if (bound.binding.interpreter[name]?.input === undefined) return [];
    const message = `"${name}" is a pinned input, and only the interpreter of [service] is sealed`;
    const grant = bound.document.place(['interpreter', name, 'input']);
    return [faultAt(document, [...at, 'interpreter'], 'not-admitted', message, grant)];
  });
  const at = further[0]?.at;
  if (endsProvable || at === undefined) return sealed;
  const message = `${headerOf(at)} needs control groups, and Idunn cannot make any on the service’s machine`;
  return [...sealed, faultAt(document, at, 'join-needs-control-group', message)];
}
