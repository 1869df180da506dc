// Keeps a service's current domains and password when it is rolled back to an older plan.

import { type Digest, digestJson } from '@idunn/kernel';
import { isAlwaysGiven, slotsOfVariable } from '../binding/environment.ts';
import type { BindingDocument } from '../binding/parse.ts';
import type { Binding } from '../binding/schema.ts';
import type { Plan, RouteContract } from '../model/plan.ts';
import { projectOf } from '../model/project.ts';
import { type AnyPlan, isStaticPlan } from '../model/site.ts';
import { addressVariableOf } from '../project/coolify-variables.ts';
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

/** The fields of a route that `idunn domain` and `idunn password` change. */
const FIELDS = new Set(['names', 'nameRedirects', 'password', 'listen', 'internal', 'tls', 'redirect', 'firewall']);

const pick = (from: object | null | undefined, keeps: (key: string) => boolean): object =>
  Object.fromEntries(Object.entries(from ?? {}).filter(([key]) => keeps(key)));
const domainsOf = (route: RouteContract | null): object => pick(route, (key) => FIELDS.has(key));
const restOf = (route: RouteContract | null): object => pick(route, (key) => !FIELDS.has(key));
const hasSameDomains = (one: RouteContract | null, other: RouteContract | null): boolean =>
  digestJson(domainsOf(one)) === digestJson(domainsOf(other));

/** Whether a variable follows the route's domains. A URL does so only if it leads there, unlike `DATABASE_URL`. */
function followsDomains(name: string, value: string, { names, listen }: RouteContract): boolean {
  const isOfTemplate = addressVariableOf(name) !== null;
  if (!isOfTemplate && !HOST_VARIABLES.url.test(name))
    return Object.values(HOST_VARIABLES).some((pattern) => pattern.test(name));
  const { host, hostname = '' } = URL.parse(isOfTemplate && !value.includes('://') ? `http://${value}` : value) ?? {};
  return names.includes(hostname) || host === `${listen.host}:${listen.port}`;
}

/**
 * The plan for a rollback to `release`: its own, with the binding's current domains and password. A changed plan has
 * `filesFrom`, and must be sealed before it runs (I2).
 */
export function withCurrentDomains(plan: AnyPlan, release: Digest, bound: BindingDocument): AnyPlan {
  const [old, now] = [plan.route, compileRoute(bound, undefined)];
  if (old?.protocol !== 'http' || now?.protocol !== 'http' || hasSameDomains(old, now)) return plan;
  const changed = { route: { ...restOf(old), ...domainsOf(now) } as RouteContract, filesFrom: release };
  if (isStaticPlan(plan)) return { ...plan, ...changed };
  const environment = { ...plan.launch.environment, ...hostVariables(plan, bound.binding, now) };
  return { ...plan, ...changed, health: healthUnder(plan, bound.binding), launch: { ...plan.launch, environment } };
}

function hostVariables({ launch }: Plan, binding: Binding, route: RouteContract): Plan['launch']['environment'] {
  const current = Object.entries(binding.environment).flatMap(([name, bound]) => {
    const literal = typeof bound === 'string' ? bound : 'text' in bound ? bound.text : null;
    if (literal === null || slotsOfVariable(bound).length > 0 || !followsDomains(name, literal, route)) return [];
    if (launch.secrets.some(({ variables }) => variables?.includes(name))) return [];
    return name in launch.environment || isAlwaysGiven(bound) ? [[name, { literal }] as const] : [];
  });
  return Object.fromEntries(current);
}

function healthUnder({ health, route }: Plan, binding: Binding): Plan['health'] {
  if (health.kind !== 'attended' || health.probe.kind !== 'http') return health;
  const { headers: { host } = {}, ...probe } = health.probe;
  const ofRecipe = host === route?.names[0]?.replace('*', 'idunn') ? undefined : host;
  return { ...health, probe: { ...probe, ...asThroughRoute(ofRecipe, binding) } };
}

/** Whether a rollback from one plan to the other would change nothing, because it keeps the domains and password. */
export function differsOnlyInDomains(one?: AnyPlan | null, other?: AnyPlan | null): boolean {
  if (!one || !other) return false;
  if (projectOf(one.launch) !== null && differsOnlyInText(one, other)) return true;
  if (one.route?.protocol !== 'http' || hasSameDomains(one.route, other.route)) return false;
  const variables = [one, other].flatMap(({ launch, route }) =>
    Object.entries(launch?.environment ?? {}).flatMap(([name, value]) =>
      route && 'literal' in value && followsDomains(name, value.literal, route) ? name : [],
    ),
  );
  return withoutDomains(one, variables) === withoutDomains(other, variables);
}

/** A project's `--follow-tags` changes the text of its binding, and nothing that runs. */
function differsOnlyInText(one: AnyPlan, other: AnyPlan): boolean {
  const { bindingDigest, source } = other;
  if (one.bindingDigest === bindingDigest && one.source.selection === source.selection) return false;
  const alike = { ...one, bindingDigest, source: { ...one.source, selection: source.selection } };
  return digestJson(alike) === digestJson(other);
}

const withoutDomains = (plan: AnyPlan, variables: readonly string[]): Digest =>
  digestJson({
    ...pick(plan, (key) => !['health', 'bindingDigest', 'filesFrom', 'promoted'].includes(key)),
    route: restOf(plan.route),
    launch: { ...plan.launch, environment: pick(plan.launch?.environment, (name) => !variables.includes(name)) },
    source: { ...plan.source, selection: null },
  });
