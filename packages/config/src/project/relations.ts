// A project has no recipe, so its binding declares its capabilities, dependencies, ordering and conflicts.
import { slotsOfVariable } from '../binding/environment.ts';
import { linkName } from '../binding/graph.ts';
import type { Binding, BindingShape } from '../binding/schema.ts';
import { type Document, faultAt } from '../document/document.ts';
import type { ConfigFault } from '../document/fault.ts';
import { fieldName, type Path } from '../document/path.ts';
import type { Sections } from '../document/sections.ts';
import { type DeclaredRelations, linkNameOf } from '../model/graph.ts';
import { duplicates } from '../recipe/checks.ts';

/** For each list that grants a recipe its relations, the key that replaces it in a project. */
const DECLARED_IN = { capabilities: 'capability', uses: 'dependency', peers: 'conflicts' } as const;
type RelationGrant = keyof typeof DECLARED_IN;

const DECLARE_WITH: Readonly<Record<RelationGrant, string>> = {
  capabilities: 'a [[compose.capability]] with name and schema',
  uses: 'a [[compose.dependency]] with kind, capability and schema',
  peers: 'ordering or conflicts under [compose]',
};

const NO_RELATIONS: DeclaredRelations = { capability: [], dependency: [], ordering: undefined, conflicts: [] };

export const boundRelations = ({ compose }: Pick<Binding, 'compose'>): DeclaredRelations => compose ?? NO_RELATIONS;

/** The key that an operator writes to give this grant. */
export const relationGrantPath = ({ compose }: Binding, grant: RelationGrant): Path =>
  compose === undefined ? [grant] : ['compose', DECLARED_IN[grant]];

/** The operator writes the declarations, so each is its own grant (I11). */
export function impliedGrants(binding: Binding): Partial<Pick<Binding, RelationGrant>> {
  const { capability, dependency, ordering, conflicts } = boundRelations(binding);
  const uses = dependency
    .map((need) => need.capability)
    .filter((name) => !binding.external_capability.some((external) => external.name === name));
  const peers = [...(ordering?.after ?? []), ...(ordering?.before ?? []), ...conflicts];
  return {
    capabilities: capability.map(({ name }) => name),
    ...(uses.length > 0 && { uses }),
    ...(peers.length > 0 && { peers }),
  };
}

/** Checks the declarations against the rest of the same binding. */
export function checkBoundRelations(document: Document, binding: Sections<BindingShape>): readonly ConfigFault[] {
  const { compose, external_capability: external = [], link = {}, environment = {} } = binding;
  const { capability, dependency } = boundRelations({ compose });
  const fault = (path: Path, why: string, remedy: string): ConfigFault => ({
    ...faultAt(document, path, 'invalid-value', `${fieldName(path)}: ${why}`),
    remedy,
  });
  const faults = [
    ...duplicates(document, ['compose', 'capability'], capability, 'name'),
    ...duplicates(document, ['compose', 'dependency'], dependency, 'capability'),
  ];

  for (const grant of Object.keys(DECLARED_IN) as RelationGrant[]) {
    if (binding[grant]?.length)
      faults.push(
        fault([grant], 'a project has no recipe to grant it to', `In its place, write ${DECLARE_WITH[grant]}.`),
      );
  }
  external.forEach(({ name }, index) => {
    if (dependency.some((need) => need.capability === name)) return;
    faults.push(fault(['external_capability', index], `nothing depends on "${name}"`, `Add ${DECLARE_WITH.uses}.`));
  });

  dependency.forEach(({ capability: name }, index) => {
    const [at, host] = [['compose', 'dependency', index, 'capability'], linkNameOf(name)];
    const earlier = dependency.slice(0, index).flatMap((need) => (need.capability === name ? [] : need.capability));
    const twin = [...Object.keys(link), ...earlier].find((one) => linkNameOf(one).toLowerCase() === host.toLowerCase());
    if (!linkName.safeParse(host).success) {
      const remedy = 'Give the capability a name of up to 63 characters that is neither "localhost" nor an address.';
      faults.push(fault(at, 'the containers call the provider by this name, and it is no host name', remedy));
    } else if (twin !== undefined) {
      faults.push(fault(at, `the link or dependency "${twin}" has the same host name`, 'Rename one of the two.'));
    }
  });

  const names = [...Object.keys(link), ...dependency.map((need) => need.capability)];
  for (const [variable, value] of Object.entries(environment)) {
    const slot = slotsOfVariable(value).find((one) => !names.includes(/^dependency-\w+:(.+)/.exec(one)?.[1] ?? ''));
    if (slot === undefined) continue;
    const why = `a project has only the slots of its dependencies and links, and not {${slot}}`;
    faults.push(fault(['environment', variable], why, 'Correct the name. To keep the braces, use { text = "…" }.'));
  }
  return faults;
}
