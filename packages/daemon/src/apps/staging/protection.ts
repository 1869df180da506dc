// A staging may hold a copy of production's data, so it gets the protection that production gains later (D5).
import { isDeepStrictEqual } from 'node:util';
import {
  type AnyPlan,
  type Binding,
  type BindingDocument,
  type BindingWebsite,
  boundWebsites,
  isLoopback,
  websitesOf,
  withWebsite,
} from '@idunn/config';
import { inline, withTableValues, withTopLevel } from '@idunn/config/toml';
import { consentTo, type Outcome, ok } from '@idunn/kernel';
import { applyEdit, othersThan, type RouteEdit } from '../domains/apply.ts';
import type { DomainDeps } from '../domains/list.ts';

type Guards = Pick<BindingWebsite, 'key' | 'password' | 'login' | 'allow'>;

const gateOf = ({ password, login }: Guards) => ({ password, login });
const hasGate = ({ password, login }: Guards): boolean => (password ?? login) !== undefined;

/**
 * The staging's binding with the protections of production's websites. `before` are those websites before a change. A
 * staging keeps a protection of its own, and never loses one. Pure.
 */
export function withProtectionOf(
  { binding, document }: BindingDocument,
  production: readonly Guards[],
  before: readonly Guards[] = production,
): string {
  return boundWebsites(binding).reduce((text, own) => {
    const [now, old] = [production, before].map((websites) => websites.find(({ key }) => key === own.key));
    if (now === undefined || old === undefined) return text;
    const takesGate = hasGate(now) && (!hasGate(own) || isDeepStrictEqual(gateOf(own), gateOf(old)));
    // On loopback, production's list would only shut out the operator's own tunnel.
    const hasVisitors = own.allow !== undefined || !isLoopback(own.listen.host);
    const takesList = now.allow && hasVisitors && (own.allow === undefined || isDeepStrictEqual(own.allow, old.allow));
    return withWebsite(text, own.key, {
      ...(takesGate && !isDeepStrictEqual(gateOf(own), gateOf(now)) && gateOf(now)),
      ...(takesList && !isDeepStrictEqual(own.allow, now.allow) && { allow: now.allow }),
    });
  }, document.text);
}

/**
 * Adds production's answer on who may name a client. With a list of addresses and no answer, the staging's deployment
 * would stop and ask, so the staging would stay open, or stay down after a copy. Pure.
 */
export function withProxiesOf(text: string, { route, accept = [] }: Binding, production: Binding): string {
  const consent = consentTo('local-proxy');
  if (route?.trusted_proxies !== undefined || accept.includes(consent)) return text;
  const proxies = production.route?.trusted_proxies;
  if (proxies !== undefined) return withTableValues(text, 'route', { trusted_proxies: [...proxies] });
  return production.accept?.includes(consent) ? withTopLevel(text, 'accept', inline([...accept, consent])) : text;
}

/** Saves what `withProtectionOf` has returned. Returns a note if that changes anything. */
export async function protectStaging(
  deps: DomainDeps,
  staging: BindingDocument,
  production: Binding,
  text: string,
  edit: Pick<RouteEdit, 'deploys' | 'by'>,
): Promise<Outcome<readonly string[]>> {
  if (text === staging.document.text) return ok([]);
  const answered = withProxiesOf(text, staging.binding, production);
  const applied = await applyEdit(deps, staging, { ...edit, text: answered, history: [] });
  return applied.ok ? ok([`${staging.binding.target} gets the same protection.`]) : applied;
}

/** Passes a change of production's protection on to its stagings, and says how that went. */
export async function protectStagings(
  deps: DomainDeps,
  { binding }: BindingDocument,
  websites: readonly Guards[],
  { deploys, by }: Pick<RouteEdit, 'deploys' | 'by'>,
  before: readonly Guards[] = boundWebsites(binding),
): Promise<readonly string[]> {
  const notes: string[] = [];
  for (const staging of othersThan(deps, binding.target).filter((one) => one.binding.staging_of === binding.target)) {
    const { target } = staging.binding;
    const text = withProtectionOf(staging, websites, before);
    if (text === staging.document.text) continue;
    const deployed = deploys ? await protectStaging(deps, staging, binding, text, { deploys, by }) : null;
    // A staging that cannot deploy now still gets the protection with its next deployment.
    const saved = deployed?.ok ? deployed : await protectStaging(deps, staging, binding, text, { deploys: false, by });
    if (!saved.ok) notes.push(`${target} stays as open as it was. ${saved.refusal.reason}`);
    else notes.push(...saved.value, ...(deployed?.ok ? [] : [`To apply it there, run idunn up ${target}.`]));
  }
  return notes;
}

/** Whether a website has another protection than before. Any other change must leave a staging as it is. Pure. */
export function isProtectionChanged(now: readonly Guards[], before: readonly Guards[]): boolean {
  return now.some(({ key, password, login, allow }) => {
    const old = before.find((one) => one.key === key);
    const pairs = [
      [password, old?.password],
      [login, old?.login],
      [allow, old?.allow],
    ];
    return pairs.some(([one, other]) => one !== undefined && !isDeepStrictEqual(one, other));
  });
}

const guardsOf = ({ route }: AnyPlan): readonly Guards[] =>
  websitesOf(route).map(({ website, password, login, allow }) => ({
    key: website ?? null,
    password,
    login: login && { ...login, open: [...login.open] },
    allow: allow && [...allow],
  }));

/** Passes on the protection that a deployment has brought. `old` served before it. */
export async function followProtection(
  deps: DomainDeps,
  old: AnyPlan,
  live: AnyPlan,
  by: RouteEdit['by'],
): Promise<readonly string[]> {
  const bound = deps.context.fleet.last.fleet.bindings.get(live.target);
  if (bound === undefined || !isProtectionChanged(guardsOf(live), guardsOf(old))) return [];
  return protectStagings(deps, bound, boundWebsites(bound.binding), { deploys: true, by }, guardsOf(old));
}
