import { type Binding, type Fleet, isStaticBinding, placesOfBinding, refusedCell } from '@idunn/config';
import type { PlannedNode } from '../../deploy/graph/admitted.ts';
import type { SleepRelations } from './decide.ts';

/**
 * The idle time after which a service sleeps. A static site has no process, so its `sleep_after` is ignored, and its
 * parts do not inherit it.
 */
export const ownLimitMs = (binding: Binding | undefined): number | undefined =>
  binding === undefined || isStaticBinding(binding) ? undefined : binding.route?.sleep_after;

/**
 * Works out which services depend on each other for sleep. A service's providers are those of its next deployment, from
 * the bindings, and those of its running release, from `nodes`.
 */
export function relationsIn(
  { bindings, parts }: Pick<Fleet, 'bindings' | 'parts'>,
  nodes: ReadonlyMap<string, Pick<PlannedNode, 'dependencies'>>,
  machine: string,
): ReadonlyMap<string, SleepRelations> {
  const relations = new Map<string, SleepRelations>();
  for (const target of new Set([...bindings.keys(), ...nodes.keys()])) {
    const binding = bindings.get(target)?.binding;
    const app = binding?.part_of ?? target;
    const providers = [
      ...Object.values(binding?.link ?? {}).map(({ service }) => service),
      ...Object.values(binding?.secret ?? {}).flatMap(({ server }) => server ?? []),
      ...(nodes.get(target)?.dependencies ?? []).flatMap(({ provider }) => provider ?? []),
    ];
    const hasVisitors = app === target || (binding?.route?.names?.length ?? 0) > 0;
    const canSleep = binding?.node === machine && refusedCell('sleep', placesOfBinding(binding)) === null;
    relations.set(target, {
      providers: providers.filter((provider) => provider !== target),
      family: hasVisitors ? [app, ...(parts?.get(app) ?? []).map((part) => part.target)] : [],
      sleepAfterMs: canSleep ? (ownLimitMs(binding) ?? ownLimitMs(bindings.get(app)?.binding) ?? null) : null,
      isPreview: binding?.preview_of !== undefined,
    });
  }
  return relations;
}
