// Asks a service's machine whether its firewall closes the service's public ports.
import { releaseUp, servedSite } from '@idunn/authority';
import type { DoctorCheck } from '@idunn/client';
import type { AnyPlan, ListenAddress } from '@idunn/config';
import { acceptFlags, type Outcome, ok, refusal, refused, unanswered, within } from '@idunn/kernel';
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
import { unlessSilent } from './checks.ts';

/** The longest that a command waits for a machine's rules. */
const READ_MS = 3_000;
/** The same for a deployment that has to ask without them. A busy machine must not cause that question. */
const DECIDING_READ_MS = 15_000;

type Context = Pick<DaemonContext, 'fleet' | 'machine' | 'store'>;

/** If the machine does not answer in time, it may have any rules. */
async function readAccess(
  { fleet, machine }: Context,
  hosts: Hosts,
  plan: AnyPlan,
  protocol: 'tcp' | 'udp',
  limitMs = READ_MS,
): Promise<readonly PortAccess[]> {
  const addresses: readonly ListenAddress[] =
    protocol === 'tcp' ? publicAddresses(plan) : publicUdpRanges(plan).flatMap(({ samples }) => samples);
  if (addresses.length === 0 || fleet.last.fleet.clusters?.has(plan.machine)) return [];
  const how: [isMarked: boolean, protocol?: 'udp'] =
    protocol === 'tcp' ? [plan.route?.firewall === true] : [false, 'udp'];
  const reading = hosts.on(plan.machine).traffic?.portAccess?.(addresses, ...how);
  const answer = reading && (await within(machine.timers, limitMs, reading.catch(unlessSilent)));
  if (Array.isArray(answer)) return answer;
  const unread = 'the machine did not answer, or its agent is too old';
  return addresses.map((listen) => ({ listen, state: 'unknown', obstacles: [], unread, mayHaveOtherRules: true }));
}

const notesOn = ({ machine }: Context, plan: AnyPlan, tcp: readonly PortAccess[]): readonly FirewallNote[] =>
  firewallNotes(plan.target, plan.machine === machine.name ? 'the server' : plan.machine, tcp);

/** All that one planning needs to know of the firewall. */
export async function firewallOf(context: Context, hosts: Hosts, plan: AnyPlan) {
  const [tcp, udp] = await Promise.all([
    readAccess(context, hosts, plan, 'tcp', routedPublications(plan).length > 0 ? DECIDING_READ_MS : READ_MS),
    readAccess(context, hosts, plan, 'udp', DECIDING_READ_MS),
  ]);
  return { tcp, udp, notes: notesOn(context, plan, tcp) };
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
  const udp = await readAccess(context, hosts, plan, 'udp');
  const accepted = context.fleet.last.fleet.bindings.get(target)?.binding.accept;
  const open = unanswered(bypassQuestions(plan, { tcp: [], udp }), accepted);
  // Rules that could not be read close no incident.
  if (open.length === 0 && udp.some((one) => one.mayHaveOtherRules))
    return refused(refusal('firewall-not-applied', `The rules of ${plan.machine} could not be read.`));
  return ok(open.map(({ consent, danger }) => `${danger} To accept it: idunn up ${target} ${acceptFlags([consent])}`));
}

/** Empty for a service that is not live. */
export async function liveFirewallNotes(
  context: Context,
  hosts: Hosts,
  target: string,
): Promise<readonly FirewallNote[]> {
  const plan = await livePlan(context, target);
  return plan === null ? [] : notesOn(context, plan, await readAccess(context, hosts, plan, 'tcp'));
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
