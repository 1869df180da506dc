// Decides which bindings change, and how, when a service enters the region.

import { type Binding, type BindingDocument, runtimeHas } from '@idunn/config';
import { withSetting } from '@idunn/config/toml';

interface Relations {
  readonly dependencies: readonly { readonly provider: string | null }[];
  readonly conflicts: readonly string[];
}

/** The service and all that planning allows in a region only together with it. Providers come first. */
export function tiedTo(
  service: string,
  bindings: readonly Pick<Binding, 'target' | 'link' | 'part_of'>[],
  running: ReadonlyMap<string, Relations>,
  networksOf: (target: string) => readonly string[] = () => [],
): readonly string[] {
  const needs = new Map<string, readonly string[]>();
  for (const { target, link = {} } of bindings) {
    const { dependencies = [], conflicts = [] } = running.get(target) ?? {};
    needs.set(target, [
      ...Object.values(link).map((one) => one.service),
      ...dependencies.flatMap(({ provider }) => provider ?? []),
      ...conflicts,
      ...bindings.flatMap((one) => (one.part_of === target ? one.target : [])),
    ]);
  }
  const [seen, ordered] = [new Set<string>(), new Set<string>()];
  function visit(target: string): void {
    if (seen.has(target)) return;
    seen.add(target);
    for (const provider of needs.get(target) ?? []) if (needs.has(provider)) visit(provider);
    ordered.add(target);
  }
  visit(service);
  // This loop also reaches the services that it adds.
  for (const target of ordered) {
    for (const [other, providers] of needs) {
      const sharesNetwork = networksOf(other).some((name) => networksOf(target).includes(name));
      if (providers.includes(target) || sharesNetwork) visit(other);
    }
  }
  return [...ordered];
}

/** The binding's text for a region, and a sentence for each change. */
export function withRegion({ binding, document }: BindingDocument): { text: string; notes: readonly string[] } {
  const { target, source, state, region } = binding;
  // Copy files continuously. With the default interval, the database could name uploads that a failover has lost.
  let text = region === undefined ? withSetting(document.text, 'region', 'files', '"continuous"') : document.text;
  const notes = region === undefined ? [`Added [region] to ${document.file}.`] : [];
  if (source.server !== undefined && region === undefined)
    return { text: `${document.text.trimEnd()}\n\n[region]\n`, notes };
  if (source.origin.startsWith('/') && source.push !== true && source.selection === 'ref-head') {
    text = withSetting(text, 'source', 'push', 'true');
    notes.push(
      `Allowed pushes, because only this machine has ${source.origin}. Deploy by: idunn up ${target} --from .`,
    );
  }
  if (state?.shared_writers === true && !runtimeHas(binding.workload, 'scales-process-types')) {
    text = withSetting(text, 'state', 'shared_writers', null);
    notes.push('Took shared_writers out, which a region cannot do. Requests now wait briefly during each deployment.');
  }
  return { text, notes };
}
