// What planning, `status` and `doctor` say about public ports that the machine's firewall closes. Docker's published
// ports bypass the input chain and the router's do not, so a port that worked under Compose may be closed for Idunn.
import { type AnyPlan, containersOf, isLoopback, type ListenAddress, websitesOf } from '@idunn/config';
import { type Refusal, refusal } from '@idunn/kernel';

/** With this grant, a take-over goes on although the firewall closes a port. It gives a container nothing. */
export const CLOSED_PORTS_GRANT = 'closed-ports';

/** What a machine's own firewall does with new connections to an address. A provider's firewall cannot be seen. */
export interface PortAccess {
  readonly listen: ListenAddress;
  /** `limited`: closed, except to the senders that a rule for this port lists. */
  readonly state: 'open' | 'closed' | 'limited' | 'unknown';
  /** Each firewall that drops or may drop them, with the command that opens the port. */
  readonly obstacles: readonly {
    readonly firewall: string;
    readonly command: string;
    /** Whether the command's rule survives a reboot. */
    readonly isSaved: boolean;
  }[];
  /** The chain `DOCKER-USER` may drop visitors of this port, if Docker publishes it. */
  readonly isGuardedForDocker?: true;
  /** Why the rules could not be read. */
  readonly unread?: string;
  /** The unread rules may matter. Not set for a machine that shows no sign of a firewall. */
  readonly mayHaveOtherRules?: true;
}

/** What a machine has said about a plan's public TCP addresses, and about the samples of its public UDP ranges. */
export type PlanAccess = Readonly<Record<'tcp' | 'udp', readonly PortAccess[]>>;

export interface FirewallNote {
  readonly state: Exclude<PortAccess['state'], 'open'>;
  readonly ports: readonly number[];
  readonly detail: string;
  readonly remedy: string;
}

/** The addresses at which a plan serves other machines. The address for linked services is not meant for visitors. */
export function publicAddresses({ route, launch }: Pick<AnyPlan, 'route' | 'launch'>): readonly ListenAddress[] {
  const published = containersOf(launch).flatMap(({ ports }) => ports.map(({ listen }) => listen));
  const routed = websitesOf(route).flatMap(({ redirect, listen }) =>
    redirect === null ? [listen] : [redirect, listen],
  );
  const open = [...routed, ...published].filter(({ host }) => !isLoopback(host));
  return [...new Map(open.map((address) => [`${address.host} ${address.port}`, address])).values()];
}

const distinct = <T>(items: readonly T[]): T[] => [...new Set(items)];

/** One note for each state but `open`. `place` names the machine. */
export function firewallNotes(target: string, place: string, access: readonly PortAccess[]): readonly FirewallNote[] {
  return (['closed', 'limited', 'unknown'] as const).flatMap((state) => {
    const alike = access.filter((one) => one.state === state);
    if (alike.length === 0) return [];
    const ports = distinct(alike.map(({ listen }) => listen.port));
    const [named, them] = ports.length === 1 ? [`port ${ports[0]}`, 'it'] : [`ports ${ports.join(', ')}`, 'them'];
    const obstacles = alike.flatMap((one) => one.obstacles);
    if (obstacles.length === 0) {
      const why = alike[0]?.unread?.replace(/\.$/, '');
      const detail = `Idunn cannot tell whether a firewall on ${place} closes ${named} of ${target}: ${why}`;
      return { state, ports, detail, remedy: `Try ${them} from another machine.` };
    }

    const firewall = `The firewall on ${place} (${distinct(obstacles.map((one) => one.firewall)).join('; ')})`;
    const details = {
      closed: `${firewall} closes ${named} of ${target} to visitors`,
      limited: `${firewall} opens ${named} of ${target} only to the addresses that it lists`,
      unknown: `${firewall} may close ${named} of ${target}: Idunn cannot judge one of its rules`,
    };
    const save = obstacles.every(({ isSaved }) => isSaved) ? '' : ', and add the rule to those that a boot loads';
    const commands = distinct(obstacles.map(({ command }) => command)).join(' && ');
    return {
      state,
      ports,
      detail: details[state],
      remedy: `To open ${them}, run this there as root${save}: ${commands}`,
    };
  });
}

export interface FirewallVerdict {
  readonly refusal: Refusal | null;
  readonly warnings: readonly string[];
}

/**
 * Judges a deployment. `stops` names the running project that it takes over. Only a take-over is refused, because only
 * there do visitors lose a site that they had.
 */
export function judgeFirewall(
  { target, stops, grants }: { target: string; stops: string | undefined; grants: readonly string[] },
  notes: readonly FirewallNote[],
): FirewallVerdict {
  const warningsOf = (some: readonly FirewallNote[]) => some.map(({ detail, remedy }) => `${detail}. ${remedy}`);
  if (stops === undefined)
    return { refusal: null, warnings: warningsOf(notes.filter(({ state }) => state === 'closed')) };
  const blocking = notes.filter(({ state }) => state !== 'unknown');
  if (blocking.length === 0 || grants.includes(CLOSED_PORTS_GRANT))
    return { refusal: null, warnings: warningsOf(notes) };

  const reason =
    `${blocking.map(({ detail }) => `${detail}.`).join(' ')} Docker’s ports bypass that firewall and Idunn’s do not, ` +
    `so the take-over would shut visitors out. Idunn has not touched ${stops}.`;
  const remedy = [
    ...blocking.map((note) => note.remedy),
    `Then run: idunn up ${target}`,
    `To go on with the firewall as it is: idunn up ${target} --grant ${CLOSED_PORTS_GRANT}`,
  ].join('\n');
  return { refusal: refusal('port-forbidden', reason, { remedy }), warnings: [] };
}
