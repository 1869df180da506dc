import { type BindingDocument, isStaticBinding, placesOfBinding, refusedCell, runtimeHas } from '@idunn/config';
import { type Outcome, refusal, refused } from '@idunn/kernel';
import { type DomainDeps, readBound } from './list.ts';

export const refuseUnsupported = (reason: string, remedy: string): Outcome<never> =>
  refused(refusal('route-feature-unsupported', reason, { remedy }));

/** Reads a binding, and refuses if its route cannot have the feature. */
export async function readRouted(
  deps: DomainDeps,
  target: string,
  feature: 'password' | 'name-redirects' | null,
): Promise<Outcome<BindingDocument>> {
  await deps.context.fleet.read();
  const bound = await readBound(deps, target);
  if (!bound.ok) return bound;
  const { binding } = bound.value;
  // A route must be HTTP. Only a static site or a project may lack one, because its first domain creates it. A password
  // always needs an existing route.
  const getsRoute = isStaticBinding(binding) || runtimeHas(binding.workload, 'several-websites');
  if (binding.route ? binding.route.protocol !== 'http' : feature === 'password' || !getsRoute) {
    const remedy =
      getsRoute && !binding.route
        ? `Give it a domain first: idunn domain add ${target} NAME`
        : `If it is a web app, give it a [route] with protocol = "http": idunn edit ${target}`;
    return refuseUnsupported(`Idunn routes no HTTP requests to ${target}.`, remedy);
  }
  const cell = feature && refusedCell(feature, placesOfBinding(binding));
  return cell
    ? refuseUnsupported(`This needs Idunn’s own router, which is not in front of ${target}.`, cell.wayOut)
    : bound;
}
