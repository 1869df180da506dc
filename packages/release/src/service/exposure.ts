// Asks before a service becomes more open than its binding or the machine's firewall suggests (D5). Pure.
import {
  type AnyPlan,
  type Binding,
  isClusterBinding,
  isLoopback,
  type RouteContract,
  websitesOf,
} from '@idunn/config';
import { admitsLoopback, asking, consentTo, type Question, type Refusal, unanswered } from '@idunn/kernel';
import {
  bypassQuestions,
  dockerUserQuestions,
  stayOpenQuestions,
  unknownRuleQuestions,
} from '../project/published-ports.ts';
import type { PlanAccess } from './firewall.ts';

/** The router cannot tell a proxy, which writes `X-Forwarded-For`, from a tunnel, which passes on a visitor's own. */
function localProxyQuestions(target: string, route: RouteContract): readonly Question[] {
  if (route.protocol !== 'http' || route.trustedProxies !== undefined) return [];
  // A tunnel's visitors pass a list with loopback in it anyway.
  if (websitesOf(route).every(({ allow }) => allow === undefined || admitsLoopback(allow))) return [];
  const danger =
    `${target} admits only some addresses, and believes each program of its machine that names one in ` +
    'X-Forwarded-For. That is right behind nginx or Caddy. Behind a tunnel such as ssh -R or frp, any visitor ' +
    'can claim an allowed address, unless you set trusted_proxies = [] under [route].';
  return [{ consent: consentTo('local-proxy'), danger }];
}

function hiddenClientQuestions(target: string, route: RouteContract): readonly Question[] {
  if (route.protocol !== 'tcp' || route.proxyProtocol || isLoopback(route.listen.host)) return [];
  const danger =
    `Every client of port ${route.listen.port} reaches ${target} from an address of its own machine, so a mail ` +
    'server or a database may trust strangers as local. If it reads the PROXY protocol, set proxy_protocol = true ' +
    'under [route].';
  return [{ consent: consentTo('hidden-clients'), danger }];
}

/** Nobody can answer for a preview, an added server asks every client for its password, and a cluster has no router. */
export function routeQuestions(binding: Binding, route: RouteContract | null): readonly Question[] {
  const { target, preview_of: previewOf, source } = binding;
  if (route === null || (previewOf ?? source.server) !== undefined || isClusterBinding(binding)) return [];
  return [...localProxyQuestions(target, route), ...hiddenClientQuestions(target, route)];
}

/** The files that served last may start again without an answer, unless they become more open than they were. */
export function whyExposed(
  binding: Binding,
  { plan, served }: { readonly plan: AnyPlan; readonly served: AnyPlan | null },
  rules: PlanAccess,
): Refusal | null {
  const questionsFor = (one: AnyPlan) => [
    ...routeQuestions(binding, one.route),
    ...bypassQuestions(one, rules),
    ...dockerUserQuestions(one, rules),
  ];
  const asBefore = served?.source.tree === plan.source.tree ? questionsFor(served).map(({ consent }) => consent) : [];
  const known = questionsFor(plan);
  const doubts = unanswered(
    unknownRuleQuestions(plan, served, rules),
    known.map(({ consent }) => consent),
  );
  const questions = [...known, ...doubts, ...stayOpenQuestions(plan, served)];
  const open = unanswered(questions, [...(binding.accept ?? []), ...asBefore]);
  // `idunn domain allow` meets a question too, and takes no consent.
  return open.length === 0 ? null : asking('not-admitted', open, { through: binding.target });
}
