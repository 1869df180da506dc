// Warns about what a project declares for a proxy, where the websites cannot make up for it. Pure.
import type { ProjectDeclarations, ProjectOrder } from '@idunn/release';
import type { ComposeModel } from '../../model.ts';
import { publicationsOf } from '../grants/ports.ts';

export function declarationWarnings(
  { target, websites: further = {}, routeAddresses }: ProjectOrder,
  declared: ProjectDeclarations | undefined,
  model: ComposeModel,
  first: ProjectOrder['website'],
): readonly string[] {
  const { routes = [], proxies = [] } = declared ?? {};
  const websites = [first, ...Object.values(further)].map((website) => website?.service);
  const hasHttps = routeAddresses.some(({ port }) => port === 443);
  const published = publicationsOf(model).map(({ service }) => service);
  const reachable = routes.filter(
    ({ service, proxy }) => !proxy && !websites.includes(service) && published.includes(service),
  );
  const unprotected = [...Map.groupBy(reachable, ({ service }) => service)].flatMap(([service, own]) => {
    const kinds = [...new Set(own.flatMap(({ protections }) => protections.map(({ kind }) => kind)))];
    if (kinds.length === 0) return [];
    return (
      `${service} relies on ${own[0]?.by} to keep visitors out (${kinds.join(', ')}), and is no website. ` +
      'Nothing protects the ports that it publishes.'
    );
  });
  const loops = proxies
    .filter(({ service, redirectsToHttps }) => hasHttps && redirectsToHttps && websites.includes(service))
    .map(
      ({ service }) =>
        `${service} gets plain HTTP from Idunn’s router, and redirects that to HTTPS. So it redirects to itself for ` +
        `ever. Turn its HTTPS off, or run idunn up ${target} --leave-out ${service} --website CONTAINER:PORT`,
    );
  return [...unprotected, ...loops];
}
