// Asks a service's machine whether its firewall closes the service's public ports.
import { releaseUp, servedSite } from '@idunn/authority';
import type { DoctorCheck } from '@idunn/client';
import type { AnyPlan } from '@idunn/config';
import { acceptFlags, type Outcome, ok, refused, unanswered, within } from '@idunn/kernel';
import {
  bypassQuestions,
  type FirewallNote,
  firewallNotes,
  type PortAccess,
  publicAddresses,
  publicUdpRanges,
  routedPublications,
} from '@idunn/release';
import type { DaemonContext } from '../../core/context.ts';
import { readRecord } from '../../core/records.ts';
import type { Hosts } from '../../hosts/machines/hosts.ts';
import { notAttached } from '../../hosts/machines/refusals.ts';
import { unlessSilent } from './checks.ts';

/** The longest that a command waits for a machine's rules. */
const READ_MS = 3_000;

type Context = Pick<DaemonContext, 'fleet' | 'machine' | 'store'>;

/** Empty if the ports are open, or if the plan has no public port on a machine. */
export async function firewallNotesOf(
  { fleet, machine }: Context,
  hosts: Hosts,
  plan: AnyPlan,
): Promise<readonly FirewallNote[]> {
  const addresses = fleet.last.fleet.clusters?.has(plan.machine) ? [] : publicAddresses(plan);
  if (addresses.length === 0) return [];
  const asking = hosts.on(plan.machine).traffic?.portAccess?.(addresses, plan.route?.firewall === true);
  const answer = asking && (await within(machine.timers, READ_MS, asking.catch(unlessSilent)));
  const unread = 'the machine did not answer, or its agent is too old';
  const access = Array.isArray(answer)
    ? answer
    : addresses.map((listen): PortAccess => ({ listen, state: 'unknown', obstacles: [], unread }));
  return firewallNotes(plan.target, plan.machine === machine.name ? 'the server' : plan.machine, access);
}

/** The names of the plan's UDP ranges of which the firewall closes a port. `null` if the machine does not tell. */
async function closedUdpOf({ machine }: Context, hosts: Hosts, plan: AnyPlan): Promise<readonly string[] | null> {
  const ranges = publicUdpRanges(plan);
  if (ranges.length === 0) return [];
  const addresses = ranges.flatMap(({ samples }) => samples);
  const reading = hosts.on(plan.machine).traffic?.portAccess?.(addresses, false, 'udp');
  const answer = reading && (await within(machine.timers, READ_MS, reading.catch(unlessSilent)));
  if (!Array.isArray(answer)) return null;
  const closed = answer
    .filter(({ state }) => state === 'closed' || state === 'limited')
    .map(({ listen }) => listen.port);
  return ranges.filter(({ samples }) => samples.some(({ port }) => closed.includes(port))).map(({ name }) => name);
}

/** The plan's ports whose visitors would get past rules that are meant to keep them out. */
export async function guardedPortsOf(context: Context, hosts: Hosts, plan: AnyPlan): Promise<readonly string[]> {
  const addresses = routedPublications(plan);
  const reading = addresses.length > 0 && hosts.on(plan.machine).traffic?.portAccess?.(addresses, false);
  const [udp, tcp] = await Promise.all([
    closedUdpOf(context, hosts, plan),
    reading && within(context.machine.timers, READ_MS, reading.catch(unlessSilent)),
  ]);
  const guarded = Array.isArray(tcp) ? tcp.filter((one) => one.state === 'open' && one.isGuardedForDocker) : [];
  return [...(udp ?? []), ...guarded.map(({ listen }) => `${listen.port}/tcp`)];
}

export async function livePlan({ store }: Context, target: string): Promise<AnyPlan | null> {
  const record = await readRecord(store, 'target', target);
  const serving = record && (releaseUp(record) ?? servedSite(record));
  return (serving && (await readRecord(store, 'plan', serving.plan)))?.plan ?? null;
}

/** A sentence for each UDP range that serves past the firewall without consent, as after a change of its rules. */
export async function liveBypasses(
  context: Context,
  hosts: Hosts,
  target: string,
): Promise<Outcome<readonly string[]>> {
  const plan = await livePlan(context, target);
  if (plan === null) return ok([]);
  const closed = await closedUdpOf(context, hosts, plan);
  if (closed === null) return refused(notAttached(plan.machine));
  const open = unanswered(bypassQuestions(plan, closed), context.fleet.last.fleet.bindings.get(target)?.binding.accept);
  return ok(open.map(({ consent, danger }) => `${danger} To accept it: idunn up ${target} ${acceptFlags([consent])}`));
}

/** Empty for a service that is not live. */
export async function liveFirewallNotes(
  context: Context,
  hosts: Hosts,
  target: string,
): Promise<readonly FirewallNote[]> {
  const plan = await livePlan(context, target);
  return plan === null ? [] : firewallNotesOf(context, hosts, plan);
}

/** A closed port is only a note, because the operator may have closed it on purpose. */
export async function firewallChecks(context: Context, hosts: Hosts): Promise<readonly DoctorCheck[]> {
  const notes = await Promise.all(context.fleet.last.targets.map((one) => liveFirewallNotes(context, hosts, one)));
  return notes.flat().map(({ state, detail, remedy }) => ({
    check: 'firewall',
    verdict: state === 'unknown' ? 'unknown' : 'note',
    detail,
    remedy,
  }));
}
