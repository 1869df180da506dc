import { type BindingDocument, type Declaration, isFromGit, pinnedRef } from '@idunn/config';
import { type Outcome, ok, refusal, refused } from '@idunn/kernel';
import { resolveGenerated } from '../generated/resolve.ts';
import type { PackageSource } from '../package/source.ts';
import type { PlanOrder } from '../ports/release-port.ts';
import { selectSource } from '../source/selection.ts';
import { plannerOf } from './choose-planner.ts';
import type { ReleaseServicePorts } from './ports.ts';

/**
 * Reads what a target's source currently declares. Refused if the binding or this machine cannot provide what it needs.
 */
export async function declare(
  ports: ReleaseServicePorts,
  { target, ref }: Pick<PlanOrder, 'target' | 'ref'>,
  signal: AbortSignal,
): Promise<Outcome<Declaration>> {
  const fleet = ports.fleet();
  const bound = fleet.bindings.get(target);
  if (bound === undefined) {
    return refused(refusal('target-unknown', `The fleet ${fleet.id} has no valid binding for ${target}.`));
  }

  const { binding } = bound;
  const isSigned = binding.source.selection === 'signed-authorization';
  const authorized = isSigned ? await ports.authorizations.current(binding) : ok(null);
  const request = authorized.ok ? selectSource(binding, ref, authorized.value) : authorized;
  const resolveCommit = async () => (request.ok ? ports.source.resolve(request.value, signal) : request);
  const resolved = await (isFromGit(binding.source) ? resolveCommit() : resolveWithoutGit(ports, bound, ref, signal));
  if (!resolved.ok) return resolved;
  return plannerOf(binding).declare(ports, bound, resolved.value);
}

/**
 * Resolves a package, an image or a generated source. If `ref` is the commit that serves now, it selects the serving
 * version, even if the tag has moved since.
 */
export async function resolveWithoutGit(
  { packages, images, served }: ReleaseServicePorts,
  bound: BindingDocument,
  ref: string | undefined,
  signal: AbortSignal,
): ReturnType<PackageSource['resolve']> {
  if (bound.binding.source.image !== undefined && images !== undefined) {
    const request = { binding: bound.binding, wanted: ref, served: (await served(bound.binding.target))?.plan.source };
    return (await import('../generated/image.ts')).resolveImage(images, request, signal);
  }
  const servedPlan = ref === undefined ? undefined : (await served(bound.binding.target))?.plan;
  if (bound.binding.source.package === undefined) return resolveGenerated(bound.binding, ref, servedPlan?.source);
  const wanted = servedPlan !== undefined && servedPlan.source.commit === ref ? pinnedRef(servedPlan) : ref;
  return packages.resolve(bound, wanted, signal, servedPlan?.package);
}
