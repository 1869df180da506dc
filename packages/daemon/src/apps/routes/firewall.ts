// Asks a service's machine whether its firewall closes the service's public ports.
import { releaseUp, servedSite } from '@idunn/authority';
import type { DoctorCheck } from '@idunn/client';
import type { AnyPlan } from '@idunn/config';
import { within } from '@idunn/kernel';
import { type FirewallNote, firewallNotes, type PortAccess, publicAddresses } from '@idunn/release';
import type { DaemonContext } from '../../core/context.ts';
import { readRecord } from '../../core/records.ts';
import type { Hosts } from '../../hosts/machines/hosts.ts';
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

/** Empty for a service that is not live. */
export async function liveFirewallNotes(
  context: Context,
  hosts: Hosts,
  target: string,
): Promise<readonly FirewallNote[]> {
  const record = await readRecord(context.store, 'target', target);
  const serving = record && (releaseUp(record) ?? servedSite(record));
  const stored = serving && (await readRecord(context.store, 'plan', serving.plan));
  return stored === null ? [] : firewallNotesOf(context, hosts, stored.plan);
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
