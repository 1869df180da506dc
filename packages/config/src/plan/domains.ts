// Keeps a service's current websites, with their domains and protection, when it is rolled back to an older plan.

import { type Digest, digestJson } from '@idunn/kernel';
import { isAlwaysGiven, slotsOfVariable } from '../binding/environment.ts';
import type { BindingDocument } from '../binding/parse.ts';
import type { Binding } from '../binding/schema.ts';
import type { Plan, RouteContract } from '../model/plan.ts';
import { projectOf } from '../model/project.ts';
import { type AnyPlan, isStaticPlan } from '../model/site.ts';
import { websitesOf } from '../model/websites.ts';
import { addressVariableOf } from '../project/coolify-variables.ts';
import { differsOnlyInCounts, withoutCounts } from '../project/current-counts.ts';
import { withCurrentWebsites, withFirstWebsiteOf, withoutWebsites } from '../project/current-websites.ts';
import { websiteHeadersOf } from '../project/health.ts';
import { asThroughRoute } from './health.ts';
import { compileRoute } from './route.ts';

/** The names of the variables that may hold a service's own domains. */
export const HOST_VARIABLES: Readonly<Record<'hosts' | 'origins' | 'url' | 'host', RegExp>> = {
  hosts: /(?:ALLOWED|TRUSTED)_(?:HOSTS?|DOMAINS)$/,
  origins: /CSRF_TRUSTED_ORIGINS$/,
  url: /(?:^|_)(?:URL|SITE_ROOT|ORIGIN)$/,
  /** This does not match every `*_DOMAIN`, because one for mail or federation must stay when the site moves. */
  host: /^(?:(?:DEFAULT_)?DOMAIN|PHX_HOST)$/,
};

/** The fields of a route that `idunn domain` and `idunn password` change. The trusted proxies follow its address. */
const DOMAIN_FIELDS = new Set([
  'names',
  'nameRedirects',
  'password',
  'login',
  'allow',
  'websites',
  'listen',
  'internal',
  'tls',
  'redirect',
  'firewall',
  'trustedProxies',
]);

const pick = (from: object | null | undefined, keeps: (key: string) => boolean): object =>
  Object.fromEntries(Object.entries(from ?? {}).filter(([key]) => keeps(key)));
const domainFields = (route: RouteContract | null): object => pick(route, (key) => DOMAIN_FIELDS.has(key));
const otherFields = (route: RouteContract | null): object => pick(route, (key) => !DOMAIN_FIELDS.has(key));
const hasSameDomains = (one: RouteContract | null, other: RouteContract | null): boolean =>
  digestJson(domainFields(one)) === digestJson(domainFields(other));

/**
 * Whether a variable must change with the route's domains. A URL counts only if it points at the route, which excludes
 * variables such as `DATABASE_URL`.
 */
function followsDomains(name: string, value: string, route: RouteContract): boolean {
  const isTemplateVariable = addressVariableOf(name) !== null;
  if (!isTemplateVariable && !HOST_VARIABLES.url.test(name))
    return Object.values(HOST_VARIABLES).some((pattern) => pattern.test(name));
  const { host, hostname = '' } =
    URL.parse(isTemplateVariable && !value.includes('://') ? `http://${value}` : value) ?? {};
  return websitesOf(route).some(
    ({ names, listen }) => names.includes(hostname) || host === `${listen.host}:${listen.port}`,
  );
}

/**
 * Returns the plan for a rollback to `release`: that release's plan, with the binding's current websites and
 * protection. If that changes the plan, it gets `filesFrom`, and must be sealed before it runs (I2).
 * `live` is the plan that serves.
 */
export function withCurrentDomains(earlier: AnyPlan, release: Digest, bound: BindingDocument, live?: AnyPlan): AnyPlan {
  const plan = withFirstWebsiteOf(earlier, live);
  const [old, current] = [plan.route, compileRoute(bound, undefined)];
  if (old?.protocol !== 'http' || current?.protocol !== 'http') return earlier;
  const route = { ...otherFields(old), ...domainFields(current) } as RouteContract;
  if (isStaticPlan(plan)) return hasSameDomains(old, current) ? plan : { ...plan, route, filesFrom: release };

  const routed = withCurrentWebsites({ ...plan, route }, current, bound.binding);
  if (digestJson(routed) === digestJson(earlier)) return earlier;
  const environment = { ...plan.launch.environment, ...hostVariables(plan, bound.binding, current) };
  return {
    ...routed,
    filesFrom: release,
    health: healthWithCurrentHost(plan, bound.binding),
    launch: { ...routed.launch, environment },
  };
}

function hostVariables({ launch }: Plan, binding: Binding, route: RouteContract): Plan['launch']['environment'] {
  const current = Object.entries(binding.environment).flatMap(([name, bound]) => {
    const literal = typeof bound === 'string' ? bound : 'text' in bound ? bound.text : null;
    if (literal === null || slotsOfVariable(bound).length > 0 || !followsDomains(name, literal, route)) return [];
    if (launch.secrets.some(({ variables }) => variables?.includes(name))) return [];
    return name in launch.environment || isAlwaysGiven(bound) || (binding.compose && addressVariableOf(name))
      ? [[name, { literal }] as const]
      : [];
  });
  return Object.fromEntries(current);
}

function healthWithCurrentHost({ health, route }: Plan, binding: Binding): Plan['health'] {
  if (health.kind !== 'attended' || health.probe.kind !== 'http') return health;
  const { headers: { host } = {}, ...probe } = health.probe;
  const recipeHost = host === route?.names[0]?.replace('*', 'idunn') ? undefined : host;
  const { websiteHeaders: _earlier, ...rest } = health;
  return { ...rest, ...websiteHeadersOf(binding), probe: { ...probe, ...asThroughRoute(recipeHost, binding) } };
}

/**
 * Whether a rollback from one plan to the other would change nothing, because it keeps the domains, the password and a
 * project's numbers of containers.
 */
export function differsOnlyInDomains(one?: AnyPlan | null, other?: AnyPlan | null): boolean {
  if (!one || !other) return false;
  if (projectOf(one.launch) !== null && (differsOnlyInText(one, other) || differsOnlyInCounts(one, other))) return true;
  const [left, right] = [withFirstWebsiteOf(one, other), withFirstWebsiteOf(other, one)];
  if (left.route?.protocol !== 'http' || hasSameDomains(one.route, other.route)) return false;

  const variables = [one, other].flatMap(({ launch, route }) =>
    Object.entries(launch?.environment ?? {}).flatMap(([name, value]) =>
      route && 'literal' in value && followsDomains(name, value.literal, route) ? name : [],
    ),
  );
  const mayDifferInWebsites = [one, other].some(({ route }) => route === null || route.websites !== undefined);
  const digestOf = (plan: AnyPlan): Digest =>
    digestWithoutDomains(withoutCounts(mayDifferInWebsites ? withoutWebsites(plan) : plan), variables);
  return digestOf(left) === digestOf(right);
}

/**
 * Whether two plans differ only in the binding's text or in how the commit was selected. For example, a project's
 * `--follow-tags` edits its binding, but changes nothing that runs.
 */
function differsOnlyInText(one: AnyPlan, other: AnyPlan): boolean {
  const { bindingDigest, source } = other;
  if (one.bindingDigest === bindingDigest && one.source.selection === source.selection) return false;
  const normalized = { ...one, bindingDigest, source: { ...one.source, selection: source.selection } };
  return digestJson(normalized) === digestJson(other);
}

const digestWithoutDomains = (plan: AnyPlan, variables: readonly string[]): Digest =>
  digestJson({
    ...pick(plan, (key) => !['health', 'bindingDigest', 'filesFrom', 'promoted'].includes(key)),
    route: otherFields(plan.route),
    launch: { ...plan.launch, environment: pick(plan.launch?.environment, (name) => !variables.includes(name)) },
    source: { ...plan.source, selection: null },
  });
