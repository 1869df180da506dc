// Checks and collects what a service declares about others: dependencies, ordering and conflicts.

import type { Binding } from '../binding/schema.ts';
import { faultAt } from '../document/document.ts';
import type { ConfigFault } from '../document/fault.ts';
import type { Path } from '../document/path.ts';
import type { Fleet } from '../fleet/fleet.ts';
import { type Declaration, type DeclaredRelations, fixedAt, reachedAt } from '../model/graph.ts';
import { openingsOf } from '../model/openings.ts';
import { boundRelations } from '../project/relations.ts';
import type { Documents } from './dependency-slots.ts';
import { linksOf, openedBy } from './links.ts';

/** A service's relations, and the file and the table in which they are written. */
export const relationsIn = ({ recipe, binding: bound }: Documents) =>
  recipe === undefined
    ? { relations: boundRelations(bound.binding), document: bound.document, table: ['compose'] }
    : { relations: recipe.recipe, document: recipe.document, table: [] };

export const externalOf = (binding: Binding, capability: string): Binding['external_capability'][number] | undefined =>
  binding.external_capability.find(({ name }) => name === capability);

/** A dependency ties its provider to a schema, and a conflict keeps a target down, so both need a grant (I11). */
export function checkRelations(documents: Documents): readonly ConfigFault[] {
  const [{ relations, document, table }, bound] = [relationsIn(documents), documents.binding];
  const { binding } = bound;
  const { target } = documents.recipe?.recipe ?? binding;
  const faults: ConfigFault[] = [];
  const addFault = (path: Path, grant: Path, message: string, code: ConfigFault['code'] = 'not-admitted'): void =>
    void faults.push(faultAt(document, [...table, ...path], code, message, bound.document.place(grant)));
  relations.dependency.forEach(({ kind, capability, schema, provider }, index) => {
    const at = ['dependency', index];
    const external = externalOf(binding, capability);
    if (external === undefined) {
      if (kind === 'external')
        addFault(at, ['external_capability'], `the binding has no [[external_capability]] "${capability}"`);
      else if (!binding.uses?.includes(capability)) {
        addFault(at, ['uses'], `the binding does not allow the dependency: add uses = ["${capability}"] to it`);
      }
    } else if (provider !== undefined) {
      addFault(
        [...at, 'provider'],
        ['external_capability'],
        `the binding takes "${capability}" from outside the fleet`,
      );
    } else if (external.schema !== schema && !external.compatible?.includes(schema)) {
      const message = `${target} needs ${schema}, and ${external.endpoint} is bound as ${external.schema}`;
      addFault([...at, 'schema'], ['external_capability'], message, 'provider-incompatible');
    }
  });

  const { after = [], before = [] } = relations.ordering ?? {};
  const lists = [
    [['ordering', 'after'], after],
    [['ordering', 'before'], before],
    [['conflicts'], relations.conflicts],
  ] as const;
  for (const [at, names] of lists) {
    names.forEach((name, index) => {
      if (name === target) addFault([...at, index], ['target'], `"${name}" is this service itself`, 'invalid-value');
      else if (!binding.peers?.includes(name)) {
        addFault(
          [...at, index],
          ['peers'],
          `the binding does not let the recipe name it: add peers = ["${name}"] to it`,
        );
      }
    });
  }
  return faults;
}

export const isRelated = ({ dependency, ordering, conflicts }: DeclaredRelations): boolean =>
  dependency.length + conflicts.length + (ordering?.after.length ?? 0) + (ordering?.before.length ?? 0) > 0;

/** Whether two bindings belong to the same preview or staging, or neither belongs to any. */
export const isSamePreview = (one: Binding, other: Binding): boolean => previewOf(one) === previewOf(other);

/** Whether two services are both in the region, or both local. Otherwise one could move away from the other. */
export const isSameScope = (one: Binding, other: Binding): boolean =>
  (one.region === undefined) === (other.region === undefined);

const previewOf = ({ preview_of, staging_of, part_of: app, target }: Binding): string | null =>
  (preview_of ?? staging_of) === undefined ? null : (app ?? target);

const providerIndexes = new WeakMap<Fleet['bindings'], ReadonlyMap<string, readonly string[]>>();

/** The targets whose bindings let them provide a capability. */
function providersOf({ bindings }: Fleet, capability: string): readonly string[] {
  const cached = providerIndexes.get(bindings);
  if (cached !== undefined) return cached.get(capability) ?? [];
  const index = new Map<string, string[]>();
  for (const [target, { binding }] of bindings) {
    for (const name of new Set(binding.capabilities)) {
      index.set(name, [...(index.get(name) ?? []), target]);
    }
  }
  providerIndexes.set(bindings, index);
  return index.get(capability) ?? [];
}

/** The address at which a program on the target's own machine reaches the target. */
export const addressOfBinding = ({ route, node, endpoint }: Binding): Declaration['address'] =>
  reachedAt(route) ??
  fixedAt(node, endpoint && { host: endpoint.host, fromPort: endpoint.from_port, toPort: endpoint.to_port });

/** Omits dependencies that the binding satisfies from outside the fleet, because they do not affect ordering. */
export function declarationOf(fleet: Fleet, relations: DeclaredRelations, binding: Binding): Declaration {
  const { target } = binding;
  const fleetDependencies = relations.dependency.filter(
    ({ capability }) => externalOf(binding, capability) === undefined,
  );
  return {
    target,
    capabilities: relations.capability,
    address: addressOfBinding(binding),
    ...openingsOf(openedBy(binding)),
    dependencies: [
      ...fleetDependencies.map(({ kind, capability, schema, provider }) => {
        const providers = providersOf(fleet, capability).filter(
          (name) => name !== target && name === (provider ?? name),
        );
        // A preview offers the same capabilities as its production service. Keep their providers apart.
        const candidates = providers.filter((name) => {
          const providerBinding = fleet.bindings.get(name)?.binding ?? binding;
          return isSamePreview(binding, providerBinding) && isSameScope(binding, providerBinding);
        });
        return { kind, capability, schema, candidates };
      }),
      ...linksOf(binding),
    ],
    after: relations.ordering?.after ?? [],
    before: relations.ordering?.before ?? [],
    conflicts: relations.conflicts,
  };
}
