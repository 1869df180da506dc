import { boundGrants, commonNetworks, sharedNetworksIn } from '@idunn/config';
import { type Outcome, ok } from '@idunn/kernel';
import type { LinkList } from '@idunn/schemas';
import { networksOfOthers } from '../../projects/shared-networks.ts';
import { othersThan } from '../domains/apply.ts';
import { type DomainDeps, readBound } from '../domains/list.ts';
import { linksTo } from './direction.ts';

export async function listLinks(deps: DomainDeps, target: string): Promise<Outcome<LinkList>> {
  const bound = await readBound(deps, target);
  if (!bound.ok) return bound;
  const { binding } = bound.value;
  const others = othersThan(deps, target).map((other) => other.binding);
  const shared = sharedNetworksIn(boundGrants(binding)).map((name) => {
    const members = others.filter((one) => one.node === binding.node && commonNetworks(binding, one).includes(name));
    return { name, isShared: true, projects: members.map((one) => one.target) };
  });
  // The bindings still show what is shared if the compose file cannot be read now.
  const named = await networksOfOthers(deps, binding);
  const offered = (named.ok ? named.value : []).flatMap(({ name, others: peers }) => {
    const members = shared.find((one) => one.name === name)?.projects ?? [];
    const projects = peers.map((peer) => peer.target).filter((peer) => !members.includes(peer));
    return projects.length === 0 ? [] : { name, isShared: false, projects };
  });
  return ok({
    schema: 'idunn.links/v1',
    target,
    links: Object.entries(binding.link ?? {}).map(([name, { service, port = null }]) => ({
      name,
      service,
      port,
      networks: shared.flatMap((one) => (port === null && one.projects.includes(service) ? one.name : [])),
    })),
    linkedBy: others.flatMap((one) => (linksTo(one, target) ? one.target : [])),
    networks: [...shared, ...offered],
  });
}
