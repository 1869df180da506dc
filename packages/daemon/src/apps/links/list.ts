import { type Binding, boundGrants, commonNetworks, pinnedRef, sharedNetworksIn } from '@idunn/config';
import { type Outcome, ok } from '@idunn/kernel';
import type { CommonName, LinkList } from '@idunn/schemas';
import { othersThan } from '../domains/apply.ts';
import { type DomainDeps, readBound, readLive } from '../domains/list.ts';

/** The networks that a project shares or that others name too, in the commit `ref` or else in the live one. */
export async function networksOf(deps: DomainDeps, binding: Binding, ref?: string): Promise<Outcome<CommonName[]>> {
  const { target, compose } = binding;
  if (compose === undefined) return ok([]);
  const { plan } = await readLive(deps, target);
  const commit = ref ?? (plan && pinnedRef(plan));
  const survey = await deps.hosts.local.release.surveyProject({ target, ...(commit && { ref: commit }) }, deps.signal);
  return survey.ok ? ok((survey.value.commonNames ?? []).filter(({ kind }) => kind === 'network')) : survey;
}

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
  const isAlone = others.every(({ compose, node }) => compose === undefined || node !== binding.node);
  const named = isAlone ? ok([]) : await networksOf(deps, binding);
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

export const linksTo = ({ link = {} }: Binding, target: string): boolean =>
  Object.values(link).some(({ service }) => service === target);
