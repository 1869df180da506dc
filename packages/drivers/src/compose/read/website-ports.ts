// Decides what becomes of the published ports that lead to a project's websites. Pure.
import { isLoopback, type ProjectContract } from '@idunn/config';
import { hostsOverlap, type ProjectOrder } from '@idunn/release';
import type { ComposeModel } from '../model.ts';
import { networkOwnerOf } from '../run/services.ts';
import type { GrantJudgement } from './grants/judge.ts';
import { openedBy, type Publication, publicationsOf } from './grants/ports.ts';

type Website = ProjectContract['website'];

/** A container that shares another's network cannot publish ports, so that other one publishes them. */
const leadsTo = (
  model: ComposeModel,
  { service, port, protocol }: Publication,
  website: Website | undefined,
): boolean => protocol === 'tcp' && port === website?.port && service === networkOwnerOf(model, website.service);

/**
 * Returns a test for the ports that the route replaces: the first website's own port, and any port at one of the
 * route's addresses. A further website's port stays published if it has a grant, because clients may already use it.
 */
export function isReplacedFor(order: ProjectOrder, model: ComposeModel, first: Website) {
  const { routeAddresses, websites = {}, grants } = order;
  return (publication: Publication): boolean => {
    const { protocol, host, published } = publication;
    if (protocol !== 'tcp' || routeAddresses.length === 0) return false;
    if (routeAddresses.some((route) => route.port === published && hostsOverlap(route.host, host))) return true;
    if (leadsTo(model, publication, first)) return true;
    const isFurther = Object.values(websites).some((website) => leadsTo(model, publication, website));
    return isFurther && openedBy(publication, grants) === null;
  };
}

/** The names of the websites whose ports the file publishes to other machines. The first one's name is empty. */
export function publicWebsitesOf(order: ProjectOrder, model: ComposeModel, first: Website): string[] {
  const open = publicationsOf(model).filter(({ host }) => !isLoopback(host));
  // The first website's port may be known only once its container runs.
  const isOpen = (website: Website): boolean =>
    open.some((one) => website !== null && leadsTo(model, one, { ...website, port: website.port ?? one.port }));
  return Object.entries({ '': first, ...order.websites }).flatMap(([name, website]) => (isOpen(website) ? name : []));
}

/** Names each way on which clients reach a protected further website's container past its protection. */
export function bypassWarnings(
  order: ProjectOrder,
  model: ComposeModel,
  { opened }: GrantJudgement,
): readonly string[] {
  return Object.entries(order.websites ?? {}).flatMap(([name, website]) => {
    if (!order.protectedWebsites?.includes(name)) return [];
    const { service } = website;
    const protection = `The password, the login or the allowed addresses of the website ${name} do not apply`;
    if (model.services[networkOwnerOf(model, service)]?.network_mode === 'host')
      return `${protection} at port ${website.port}, where ${service} listens in the machine’s own network.`;
    return opened
      .filter((publication) => leadsTo(model, publication, website))
      .map(
        ({ host, published }) =>
          `${protection} at ${host}:${published}, where the compose file publishes the same port of ${service}. ` +
          'To close that port, take its grant out of compose.grants in the binding.',
      );
  });
}
