// Gives an earlier plan of a project the websites that its binding has today.
import type { Binding } from '../binding/schema.ts';
import { serviceOf } from '../binding/websites.ts';
import { grantedPorts } from '../model/openings.ts';
import type { Plan, ProjectContract, PublishedPort, RouteContract, RouteWebsite } from '../model/plan.ts';
import { projectOf } from '../model/project.ts';
import { type AnyPlan, isStaticPlan } from '../model/site.ts';
import { isProtected, pathRulesOf } from '../model/websites.ts';
import { listenAddresses } from '../plan/host-facts.ts';
import { withdrawnFrom } from './outline.ts';

type Containers = NonNullable<ProjectContract['websites']>;

/**
 * Leads each of today's further websites to its container in `plan`. A rollback is the way out of trouble, so a website
 * whose service the plan lacks is left out, and does not stop it.
 */
export function withCurrentWebsites(plan: Plan, today: RouteContract, binding: Binding): Plan {
  const project = projectOf(plan.launch);
  if (project === null || plan.route === null) return plan;
  const containers = containersOf(project, binding);
  // A protected path stays, and answers 503. Otherwise the website above it would serve that path to everybody.
  const isKept = (website: RouteWebsite): boolean =>
    Object.hasOwn(containers, website.name) || (website.prefixes !== undefined && isProtected(website));
  const websites = today.websites?.filter(isKept) ?? [];

  const { websites: _route, prefixes: _p, matchAsText: _m, stripPrefix: _s, addPrefix: _a, ...route } = plan.route;
  const { websites: _containers, ...manager } = project;
  const hasContainers = Object.keys(containers).length > 0;
  return {
    ...plan,
    route: {
      ...route,
      ...pathRulesOf(today),
      ...(websites.length > 0 && { websites }),
    },
    launch: {
      ...plan.launch,
      manager: { ...manager, ...currentPorts(project, binding), ...(hasContainers && { websites: containers }) },
    },
  };
}

/**
 * The published TCP ports that an earlier plan keeps under today's binding, with its grants. A port that has lost its
 * grant closes if planning would close it too. Any other keeps the grant in the plan, and so refuses the rollback.
 */
function currentPorts(project: ProjectContract, binding: Binding): Pick<ProjectContract, 'ports' | 'grants'> {
  const { grants = [], websites = {}, other_ports: otherPorts } = binding.compose ?? {};
  const isGranted = ({ listen }: PublishedPort): boolean =>
    grantedPorts(grants).some(({ host, port }) => port === listen.port && [listen.host, '0.0.0.0'].includes(host));
  const mayClose = ({ service, port }: PublishedPort): boolean =>
    otherPorts === 'closed' || Object.values(websites).some(({ to }) => to === `${service}:${port}`);
  // The router cannot listen twice on a published port that has become a website's address.
  const isRouted = ({ listen }: PublishedPort): boolean =>
    listenAddresses(binding).some(
      ({ host, port }) => port === listen.port && ([host, listen.host].includes('0.0.0.0') || host === listen.host),
    );
  const withdrawn = withdrawnFrom(project.grants, binding).filter((grant) => grantedPorts([grant]).length > 0);
  const isWithdrawn = (one: PublishedPort): boolean =>
    !isGranted(one) && grantedPorts(withdrawn).some(({ port }) => port === one.listen.port);

  const ports = project.ports.filter((one) => !isRouted(one) && !(isWithdrawn(one) && mayClose(one)));
  const unused = ports.some(isWithdrawn) ? [] : withdrawn;
  return { ports, grants: project.grants.filter((grant) => !unused.includes(grant)) };
}

/**
 * Gives a plan the first website of a `later` plan, if it has that website's service. It does so only if the plan has
 * no website, or one that must not be opened. Any other plan stays as it is.
 */
export function withFirstWebsiteOf(plan: AnyPlan, later: AnyPlan | undefined): AnyPlan {
  if (isStaticPlan(plan) || later?.route?.protocol !== 'http' || isStaticPlan(later)) return plan;
  if (plan.route !== null && !wouldOpenFirstWebsite(plan, later)) return plan;
  const [project, website] = [projectOf(plan.launch), projectOf(later.launch)?.website];
  if (!website || !project?.services.some(({ name }) => name === website.service)) return plan;
  // The route takes the place of the website's published port.
  const ports = project.ports.filter(({ service, port }) => service !== website.service || port !== website.port);
  const launch = { ...plan.launch, endpoint: later.launch.endpoint, manager: { ...project, website, ports } };
  return { ...plan, route: later.route, health: later.health, launch };
}

/** Whether the open first website of `later` would lead to another container in `plan`, which either plan protects. */
function wouldOpenFirstWebsite(plan: Plan, { route, launch }: Plan): boolean {
  const [service, project] = [projectOf(plan.launch)?.website?.service, projectOf(launch)];
  if (plan.route?.protocol !== 'http' || route === null || isProtected(route)) return false;
  if (service === undefined || service === project?.website?.service) return false;
  const further = route.websites?.filter(({ name }) => project?.websites?.[name]?.service === service) ?? [];
  return isProtected(plan.route) || further.some(isProtected);
}

function containersOf({ services, websites: earlier }: ProjectContract, { compose }: Binding): Containers {
  const entries = Object.entries(compose?.websites ?? {}).flatMap(([name, { to, health }]) => {
    const service = serviceOf(to);
    if (!services.some((one) => one.name === service && !one.isOneOff)) return [];
    // The earlier code answers on the earlier port and health path.
    const known = earlier?.[name]?.service === service ? earlier[name] : undefined;
    return [
      [
        name,
        known ?? { service, port: Number(to.slice(service.length + 1)), ...(health !== undefined && { health }) },
      ] as const,
    ];
  });
  return Object.fromEntries(entries);
}

/** Warns about each website of the binding that a rollback's plan does not serve. */
export const unservedWebsiteWarnings = ({ launch }: AnyPlan, { compose }: Binding): string[] =>
  Object.entries(compose?.websites ?? {})
    .filter(([key]) => !Object.hasOwn(projectOf(launch)?.websites ?? {}, key))
    .map(
      ([key, { to }]) =>
        `This release has no service ${serviceOf(to)}, so it does not serve the website ${key}. ` +
        'The website stays in the binding, and returns with a release that has the service.',
    );

/** For a comparison, drops what further websites decide: their containers, and the ports that they replace. */
export function withoutWebsites(plan: AnyPlan): AnyPlan {
  const project = projectOf(plan.launch);
  if (project === null || isStaticPlan(plan) || plan.state?.project === undefined) return plan;
  const { bypassesRoute: _, ...data } = plan.state.project;
  return {
    ...plan,
    launch: { ...plan.launch, manager: { ...project, websites: {}, ports: [], grants: [], changes: [] } },
    state: { ...plan.state, project: data },
  };
}
