// Asks before a service becomes more open than its binding or the machine's firewall suggests (D5). Pure.
import {
  type AnyPlan,
  type Binding,
  isClusterBinding,
  isLoopback,
  type ListenAddress,
  projectOf,
  type RouteContract,
  websitesOf,
} from '@idunn/config';
import { admitsLoopback, asking, consentTo, type Question, type Refusal, unanswered } from '@idunn/kernel';

const UDP_GRANT = /^port:\[?(.+?)\]?:((\d+)(?:-(\d+))?\/udp)$/;
/** How many ports of a range are held against the firewall. A range may have thousands. */
const RANGE_SAMPLES = 16;

export interface UdpRange {
  /** Such as `53/udp` or `10000-10100/udp`. */
  readonly name: string;
  /** Spread evenly, from its first port to its last. */
  readonly samples: readonly ListenAddress[];
}

/** The UDP ports that other machines reach. Docker publishes them itself, past the firewall's input rules. */
export function publicUdpRanges({ launch }: Pick<AnyPlan, 'launch'>): readonly UdpRange[] {
  return (projectOf(launch)?.grants ?? []).flatMap((grant) => {
    const [, host, name = '', first, last = first] = UDP_GRANT.exec(grant) ?? [];
    if (host === undefined || isLoopback(host)) return [];
    const step = (Number(last) - Number(first)) / (RANGE_SAMPLES - 1);
    const ports = new Set(Array.from({ length: RANGE_SAMPLES }, (_, at) => Number(first) + Math.round(at * step)));
    return { name, samples: [...ports].map((port) => ({ host, port })) };
  });
}

/** The public TCP addresses that the router serves where Docker would. Those of a domain are nobody's but the router's. */
export function routedPublications({ route, launch }: AnyPlan): readonly ListenAddress[] {
  const project = projectOf(launch);
  if (project === null) return [];
  const withoutDomain = websitesOf(route).filter(({ names }) => names.length === 0);
  return [...withoutDomain, ...project.ports].flatMap(({ listen }) => (isLoopback(listen.host) ? [] : listen));
}

const dockerUserQuestions = (plan: AnyPlan, guarded: readonly string[]): readonly Question[] =>
  [...new Set(routedPublications(plan).map(({ port }) => `${port}/tcp`))]
    .filter((name) => guarded.includes(name))
    .map((name) => ({
      consent: consentTo('bypass-firewall', name),
      danger:
        `Rules in the chain DOCKER-USER may keep visitors from port ${name}. They do not apply to ${plan.target}, ` +
        'because Idunn’s router takes its connections. To keep it closed, add the same rules to the chain INPUT.',
    }));

/** The binding has the address of a website, so a commit that closes its port would leave it open. */
function stayOpenQuestions(plan: AnyPlan, served: AnyPlan | null): readonly Question[] {
  const [before = [], now = []] = [served, plan].map((one) => projectOf(one?.launch)?.publicWebsites);
  return websitesOf(plan.route)
    .filter(({ website = '' }) => before.includes(website) && !now.includes(website))
    .filter(({ names, listen }) => names.length === 0 && !isLoopback(listen.host))
    .map(({ listen: { port } }) => ({
      consent: consentTo('stay-open', String(port)),
      danger:
        `The compose file no longer publishes the website at port ${port}, but ${plan.target} would still serve it ` +
        'to everybody. To close it, set the host of its listen to "127.0.0.1" in the binding, or use the dashboard.',
    }));
}

/** `guarded` names the ranges that the firewall closes. */
export const bypassQuestions = (plan: AnyPlan, guarded: readonly string[]): readonly Question[] =>
  publicUdpRanges(plan)
    .filter(({ name }) => guarded.includes(name))
    .map(({ name }) => ({
      consent: consentTo('bypass-firewall', name),
      danger:
        `The firewall closes port ${name}, but Docker publishes it for ${plan.target} to everybody all the same. ` +
        'To keep it closed, publish it on 127.0.0.1 or not at all.',
    }));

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
  guarded: readonly string[],
): Refusal | null {
  const questionsFor = (one: AnyPlan) => [
    ...routeQuestions(binding, one.route),
    ...bypassQuestions(one, guarded),
    ...dockerUserQuestions(one, guarded),
  ];
  const asBefore = served?.source.tree === plan.source.tree ? questionsFor(served).map(({ consent }) => consent) : [];
  const questions = [...questionsFor(plan), ...stayOpenQuestions(plan, served)];
  const open = unanswered(questions, [...(binding.accept ?? []), ...asBefore]);
  // `idunn domain allow` meets a question too, and takes no consent.
  return open.length === 0 ? null : asking('not-admitted', open, { through: binding.target });
}
