// Judges the networks and volumes that several projects name: what to offer, what to warn of, what to refuse. Pure.
import {
  type Binding,
  type Fleet,
  type ProjectOutline,
  privateNetworkGrant,
  sharedNetworkGrant,
  sharedNetworksIn,
} from '@idunn/config';
import { asking, consentTo, type Refusal, refusal, unanswered } from '@idunn/kernel';
import type { CommonName, ProjectSurvey } from '@idunn/schemas';

type Bindings = Pick<Fleet, 'bindings'>;

const namesOf = (others: CommonName['others']): string => others.map(({ target }) => target).join(', ');
const shares = (binding: Binding | undefined, network: string): boolean =>
  sharedNetworksIn(binding?.compose?.grants).includes(network);
const isPrivate = (binding: Binding | undefined, network: string): boolean =>
  binding?.compose?.grants.includes(privateNetworkGrant(network)) === true;

/**
 * Keeps the other projects that could share with this one. The machine also knows stagings, and projects that have
 * moved away. A name that is external to all of them is Docker's own, and already reaches them all.
 */
function withPeers({ bindings }: Bindings, own: Binding, names: readonly CommonName[] = []): CommonName[] {
  return names.map((one) => {
    const others = one.others.filter(({ target }) => {
      const theirs = bindings.get(target)?.binding;
      const isLive = theirs?.node === own.node && (theirs.staging_of ?? theirs.preview_of) === undefined;
      return isLive && !(one.kind === 'network' && isPrivate(theirs, one.name));
    });
    const isOfProject = ({ target, isExternal }: CommonName['others'][number]): boolean =>
      !isExternal || (one.kind === 'network' && shares(bindings.get(target)?.binding, one.name));
    return { ...one, others: !one.isExternal || others.some(isOfProject) ? others : [] };
  });
}

/** Asks for a shared network instead of an external one that another project creates. */
export function withSharingOffers<Survey extends Pick<ProjectSurvey, 'commonNames' | 'neededGrants'>>(
  fleet: Bindings,
  own: Binding,
  survey: Survey,
): Survey {
  if (survey.commonNames === undefined) return survey;
  const commonNames = withPeers(fleet, own, survey.commonNames);
  const neededGrants = survey.neededGrants.map((need) => {
    const network = commonNames.find(
      ({ kind, name }) => kind === 'network' && need.grant === `external-network:${name}`,
    );
    if (network === undefined || network.others.length === 0) return need;
    const because = `it and ${namesOf(network.others)} reach each other’s containers in the network ${network.name}`;
    return { grant: sharedNetworkGrant(network.name), because };
  });
  return { ...survey, commonNames, neededGrants };
}

/** As under Compose, a project does not start without the network that it expects from another. */
export function whyNoSharedNetwork({ bindings }: Bindings, own: Binding, outline: ProjectOutline): Refusal | null {
  for (const { kind, name, isExternal } of outline.commonNames ?? []) {
    if (kind !== 'network' || !isExternal || !shares(own, name)) continue;
    const members = [...bindings.values()].filter(({ binding }) => binding !== own && shares(binding, name));
    if (members.some(({ binding }) => binding.node === own.node && binding.target !== own.target)) continue;
    const reason = `${own.target} expects the network ${name}, and no other project on its machine shares one.`;
    const remedy =
      `Deploy the project that creates ${name} on the same machine, and run idunn up ${own.target} --grant ` +
      `${sharedNetworkGrant(name)}. A network does not reach another machine: there, publish a port and link to it.`;
    return refusal('provider-missing', reason, { remedy });
  }
  return null;
}

/**
 * Under Compose, two projects that name one volume have the same files. Here each has its own, so Idunn asks. One
 * project's answer holds for both.
 */
export function whyVolumesApart(fleet: Bindings, own: Binding, outline: ProjectOutline): Refusal | null {
  const volumes = withPeers(fleet, own, outline.commonNames).filter(({ kind }) => kind === 'volume');
  const questions = volumes.flatMap(({ name, others }) => {
    const consent = consentTo('ignore', `volume:${name}`);
    const unaware = others.filter(({ target }) => !fleet.bindings.get(target)?.binding.accept?.includes(consent));
    const danger =
      `${own.target} and ${namesOf(others)} name the volume ${name}, and Compose would give them the same files. ` +
      'Here a volume stays its project’s data, so neither sees what the other writes.';
    return unaware.length === 0 ? [] : { consent, danger };
  });
  const open = unanswered(questions, own.accept);
  if (open.length === 0) return null;
  const otherwise = 'To share the files, put the containers into one project, or mount a folder of the server in both.';
  return asking('compose-not-granted', open, { otherwise });
}

/** Each of these questions names its own way out. */
export function whyStorageApart(own: Binding, { apart = [] }: ProjectOutline): Refusal | null {
  const open = unanswered(apart, own.accept);
  return open.length === 0 ? null : asking('compose-not-granted', open);
}

export function commonNameWarnings(fleet: Bindings, own: Binding, outline: ProjectOutline): readonly string[] {
  return withPeers(fleet, own, outline.commonNames).flatMap(({ kind, name, others }) => {
    if (kind === 'volume') {
      const remedy = 'To share data, let one project serve it over a shared network.';
      const apart = `A volume stays its project’s data, so ${own.target} does not see theirs.`;
      return others.length === 0 ? [] : `The volume ${name} is also named by ${namesOf(others)}. ${apart} ${remedy}`;
    }
    const apart = others.filter(
      ({ target }) => !shares(own, name) || !shares(fleet.bindings.get(target)?.binding, name),
    );
    if (apart.length === 0 || isPrivate(own, name)) return [];
    return (
      `The network ${name} is also named by ${namesOf(apart)}, but not shared, so their containers do not find each ` +
      `other. To share it, run idunn up ${own.target} --grant ${sharedNetworkGrant(name)}. To keep it apart, grant ` +
      `${privateNetworkGrant(name)}.`
    );
  });
}
