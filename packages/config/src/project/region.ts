// What ties a Compose project to one machine, and so keeps it out of a region.
import type { BindingDocument } from '../binding/parse.ts';
import { faultAt } from '../document/document.ts';
import type { ConfigFault } from '../document/fault.ts';
import { sharedNetworksIn } from '../model/openings.ts';
import type { ProjectContract } from '../model/plan.ts';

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
  { binding, document }: BindingDocument,
  { grants }: Pick<ProjectContract, 'grants'>,
): readonly ConfigFault[] {
  const { target, region } = binding;
  if (region === undefined) return [];
  const fault = (why: string, remedy: string): ConfigFault => ({
    ...faultAt(document, ['region'], 'service-immovable', `region: ${why}`),
    remedy,
  });
  const resources = region.same_host_resources === true ? [] : hostResourcesIn(grants);
  const resourcesRemedy =
    'Keep such data in a named volume, which moves. Or, if every machine has the same, write ' +
    `same_host_resources = true under [region] in ${document.file}.`;
  return [
    ...(resources.length > 0
      ? [fault(`${target} uses ${resources.join(', ')} of this machine, and that does not move`, resourcesRemedy)]
      : []),
    ...sharedNetworksIn(grants).map((network) =>
      fault(
        `${target} shares the network ${network}, which does not reach other machines`,
        `Put the projects that share it into one compose file. Or grant private-network:${network}, and link them.`,
      ),
    ),
  ];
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
