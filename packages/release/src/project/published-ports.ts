// Asks before a project's published ports are more open than its compose file or the firewall suggests (D5). Pure.
import { type AnyPlan, isLoopback, type ListenAddress, projectOf, websitesOf } from '@idunn/config';
import { consentTo, type Question } from '@idunn/kernel';
import type { PlanAccess, PortAccess } from '../service/firewall.ts';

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

/** The ports that a project publishes to other machines, each with what the firewall does to it. */
function publications(plan: AnyPlan, { tcp, udp }: PlanAccess) {
  const at = (all: readonly PortAccess[], addresses: readonly ListenAddress[]) =>
    all.filter(({ listen }) => addresses.some(({ host, port }) => host === listen.host && port === listen.port));
  const routed = Map.groupBy(routedPublications(plan), ({ port }) => `${port}/tcp`);
  return {
    udp: publicUdpRanges(plan).map(({ name, samples }) => ({ name, access: at(udp, samples) })),
    // The input rules apply to the router, so a port that they close stays closed.
    tcp: [...routed].map(([name, addresses]) => ({ name, access: at(tcp, addresses).filter((one) => !isClosed(one)) })),
  };
}

const isClosed = ({ state }: PortAccess): boolean => state === 'closed' || state === 'limited';

export const dockerUserQuestions = (plan: AnyPlan, rules: PlanAccess): readonly Question[] =>
  publications(plan, rules)
    .tcp.filter(({ access }) => access.some((one) => one.isGuardedForDocker))
    .map(({ name }) => ({
      consent: consentTo('bypass-firewall', name),
      danger:
        `Rules in the chain DOCKER-USER may keep visitors from port ${name}. They do not apply to ${plan.target}, ` +
        'because Idunn’s router takes its connections. To keep it closed, add the same rules to the chain INPUT.',
    }));

/** Asks about the ports that rules may close which Idunn could not read or judge. One that has served opens nothing. */
export function unknownRuleQuestions(plan: AnyPlan, served: AnyPlan | null, rules: PlanAccess): readonly Question[] {
  const { tcp, udp } = publications(plan, rules);
  const before = served === null ? [] : Object.values(publications(served, rules)).flat();
  const isInDoubt = (one: PortAccess): boolean => one.mayHaveOtherRules === true || one.obstacles.length > 0;
  const doubts = [
    ...udp.map(({ name, access }) => ({ name, doubt: access.some(isClosed) ? undefined : access.find(isInDoubt) })),
    ...tcp.map(({ name, access }) => ({ name, doubt: access.find((one) => one.mayHaveOtherRules) })),
  ];
  return doubts.flatMap(({ name, doubt }) => {
    if (doubt === undefined || before.some((one) => one.name === name)) return [];
    const why = doubt.mayHaveOtherRules ? doubt.unread?.replace(/\.$/, '') : 'it cannot judge one of the rules';
    const danger =
      `Idunn cannot tell whether the firewall is meant to close port ${name}: ${why}. ${plan.target} may serve it ` +
      'to everybody all the same. To keep it closed, publish it on 127.0.0.1 or not at all.';
    return { consent: consentTo('bypass-firewall', name), danger };
  });
}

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

/** Asks about the UDP ranges of which the firewall closes a port. */
export const bypassQuestions = (plan: AnyPlan, rules: PlanAccess): readonly Question[] =>
  publications(plan, rules)
    .udp.filter(({ access }) => access.some(isClosed))
    .map(({ name }) => ({
      consent: consentTo('bypass-firewall', name),
      danger:
        `The firewall closes port ${name}, but Docker publishes it for ${plan.target} to everybody all the same. ` +
        'To keep it closed, publish it on 127.0.0.1 or not at all.',
    }));
