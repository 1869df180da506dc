// What ties a Compose project of a region to one machine, or to other projects.
import type { BindingDocument } from '../binding/parse.ts';
import { faultAt } from '../document/document.ts';
import type { ConfigFault } from '../document/fault.ts';
import type { Fleet } from '../fleet/fleet.ts';
import { sharedNetworksIn } from '../model/openings.ts';
import type { Plan, ProjectContract } from '../model/plan.ts';
import type { BoundInputs } from '../plan/bound.ts';
import { isSameScope } from '../plan/declaration.ts';
import { boundGrants } from './outline.ts';

const OF_MACHINE =
  /^(?:gpus$|(?:host-path|device|container|external-volume|external-network|volume-driver|volume-mount):)/;
/** A port at an address that only one machine has. */
const AT_OWN_ADDRESS = /^port:(?!0\.0\.0\.0:|127\.|\[?::1?\]?:\d)/;
/** Every machine with Docker has these, and they hold no data. */
const EVERYWHERE = /^host-path:(?:\/etc\/(?:localtime|timezone)|(?:\/var)?\/run\/docker\.sock)(?::ro)?$/;

/** The grants for what lies outside the project, and so does not move with it. */
export const hostResourcesIn = (grants: readonly string[]): readonly string[] =>
  grants.filter((grant) => (OF_MACHINE.test(grant) || AT_OWN_ADDRESS.test(grant)) && !EVERYWHERE.test(grant));

/** Judges the grants that the commit uses. An unused one in the binding ties the project to nothing. */
export function checkProjectInRegion(
  { fleet, binding: bound }: Pick<BoundInputs, 'fleet' | 'binding'>,
  { grants }: Pick<ProjectContract, 'grants'>,
): readonly ConfigFault[] {
  return [...checkHostResources(bound, grants), ...checkSharedNetworks(fleet, bound, grants)];
}

function checkHostResources({ binding, document }: BindingDocument, grants: readonly string[]): readonly ConfigFault[] {
  const resources = hostResourcesIn(grants);
  if (binding.region === undefined || binding.region.same_host_resources === true || resources.length === 0) return [];
  const why = `region: ${binding.target} uses ${resources.join(', ')} of this machine, and that does not move`;
  const remedy =
    'Keep such data in a named volume, which moves. Or, if every machine has the same, write ' +
    `same_host_resources = true under [region] in ${document.file}.`;
  return [{ ...faultAt(document, ['region'], 'service-immovable', why), remedy }];
}

/** A project of the region would move away from one outside it, and their network does not reach other machines. */
function checkSharedNetworks(
  { bindings }: Fleet,
  { binding, document }: BindingDocument,
  grants: readonly string[],
): readonly ConfigFault[] {
  return [...bindings.values()].flatMap(({ binding: other }) => {
    const network = sharedNetworksIn(grants).find((name) => sharedNetworksIn(boundGrants(other)).includes(name));
    const isApart = other.target !== binding.target && other.node === binding.node && !isSameScope(binding, other);
    if (network === undefined || !isApart) return [];
    const why = `${binding.target} shares the network ${network} with ${other.target}, and only one is in the region`;
    const remedy = `Give both bindings [region], or neither. Or grant private-network:${network} in its place.`;
    return { ...faultAt(document, ['compose', 'grants'], 'service-immovable', `compose.grants: ${why}`), remedy };
  });
}

/** Projects that share a network move as one. */
export function tiedByNetworks({ region }: Pick<Plan, 'region'>, { grants }: ProjectContract): Pick<Plan, 'region'> {
  const networks = sharedNetworksIn(grants).map((name) => `network:${name}`);
  if (region === undefined || networks.length === 0) return {};
  return { region: { ...region, beside: [...(region.beside ?? []), ...networks] } };
}

/** Only websites are served by every member. */
export const homePortWarnings = ({ binding }: BindingDocument, { grants }: ProjectContract): readonly string[] => {
  const ports = grants.flatMap((grant) => /^port:.*:(\d[^:]*)$/.exec(grant)?.[1] ?? []);
  if (binding.region === undefined || ports.length === 0) return [];
  return [
    `Port ${ports.join(', ')} is open only on the machine that runs ${binding.target}. ` +
      'After a move, its clients must connect to the new machine.',
  ];
};
