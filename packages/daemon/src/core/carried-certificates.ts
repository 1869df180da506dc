import type { RoutePort, SitePort } from '@idunn/authority';
import type { RouteContract, StaticPlan } from '@idunn/config';

/** The route with this machine's copies of the certificate files that came from another member of its region. */
type CarriedRoute = (target: string, route: RouteContract) => Promise<RouteContract | undefined>;

/** Wraps the ports that publish routes. A plan names its certificates by the paths of the machine that deployed it. */
export function withCarriedCertificates<Route extends RoutePort>(
  { route, site }: { readonly route: Route; readonly site?: SitePort },
  carried: CarriedRoute,
): { readonly route: Route; readonly site?: SitePort } {
  const planHere = async (plan: StaticPlan): Promise<StaticPlan> =>
    plan.route === null ? plan : { ...plan, route: (await carried(plan.target, plan.route)) ?? plan.route };
  const stage: RoutePort['stage'] = async (target, contract, members) =>
    route.stage(target, (await carried(target, contract)) ?? contract, members);
  return {
    route: { ...route, stage },
    ...(site && {
      site: {
        ...site,
        check: async (release, signal) => site.check({ ...release, plan: await planHere(release.plan) }, signal),
        serve: async (plan) => site.serve(await planHere(plan)),
      },
    }),
  };
}
