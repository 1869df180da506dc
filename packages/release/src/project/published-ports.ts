// Asks before a project's published ports are more open than its compose file or the firewall suggests (D5). Pure.
import { type AnyPlan, isLoopback, type ListenAddress, projectOf, websitesOf } from '@idunn/config';
import { consentTo, type Question } from '@idunn/kernel';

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

/** The public TCP addresses that the router serves where Docker would. Those of a domain are only the router's. */
export function routedPublications({ route, launch }: AnyPlan): readonly ListenAddress[] {
  const project = projectOf(launch);
  if (project === null) return [];
  const withoutDomain = websitesOf(route).filter(({ names }) => names.length === 0);
  return [...withoutDomain, ...project.ports].flatMap(({ listen }) => (isLoopback(listen.host) ? [] : listen));
}

export const dockerUserQuestions = (plan: AnyPlan, guarded: readonly string[]): readonly Question[] =>
  [...new Set(routedPublications(plan).map(({ port }) => `${port}/tcp`))]
    .filter((name) => guarded.includes(name))
    .map((name) => ({
      consent: consentTo('bypass-firewall', name),
      danger:
        `Rules in the chain DOCKER-USER may keep visitors from port ${name}. They do not apply to ${plan.target}, ` +
        'because Idunn’s router takes its connections. To keep it closed, add the same rules to the chain INPUT.',
    }));

/** The binding has the address of a website, so a commit that closes its port would leave it open. */
export function stayOpenQuestions(plan: AnyPlan, served: AnyPlan | null): readonly Question[] {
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
