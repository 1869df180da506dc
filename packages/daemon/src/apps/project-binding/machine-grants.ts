// Keeps the dashboard from changing a service that has grants on the machine. Whoever chooses a project's file or
// variables decides which program uses those grants (I11).

import { type Binding, pinnedRef } from '@idunn/config';
import { type Refusal, refusal } from '@idunn/kernel';
import { machineReach } from '../../access/page/machine-reach.ts';
import type { DaemonContext } from '../../core/context.ts';
import { admittedDossier, servedLast } from '../../deploy/verify/dossier.ts';
import type { Hosts } from '../../hosts/machines/hosts.ts';
import { hasNoRepository } from './stage.ts';

export const machineGrantsOf = (binding: Binding): readonly string[] =>
  binding.compose === undefined ? [] : machineReach({ binding });

/** Why a session may not put data into a service, or get a login to it. `null` if it may. */
export async function whyReachesMachine(
  { context, hosts }: { readonly context: DaemonContext; readonly hosts: Pick<Hosts, 'agentOf'> },
  target: string,
  remedy: string,
): Promise<Refusal | null> {
  const read = await context.fleet.readFor(target);
  if (!read.ok) return read.refusal;
  const binding = read.value.fleet.bindings.get(target)?.binding;
  if (binding === undefined) return refusal('target-not-bound', `There is no service ${target}.`);
  const agent = hosts.agentOf(binding.node);
  const described = await agent?.setup?.describe().catch(() => null);
  // An agent that does not answer counts as root.
  const isRoot = agent === null ? context.machine.account.root : (described?.isRoot ?? true);
  const launch = (await servedLast(context.store, target))?.plan.launch;
  const reach = machineReach({ binding, launch, isRoot });
  if (reach.length === 0) return null;
  const reason = `The page cannot do this, because ${target} has access to the server: ${reach.join(', ')}.`;
  return refusal('role-insufficient', reason, { remedy });
}

/**
 * Why the dashboard may not deploy this version of a project with grants on the machine. It may deploy only the live
 * version again, because it may have stored other versions before the grant was given.
 */
export async function whyNotFromPage(
  { fleet, store }: Pick<DaemonContext, 'fleet' | 'store'>,
  { target, ref }: { readonly target: string; readonly ref?: string | null | undefined },
): Promise<Refusal | null> {
  await fleet.readFor(target);
  const binding = fleet.last.fleet.bindings.get(target)?.binding;
  if (binding === undefined || !hasNoRepository(binding) || machineGrantsOf(binding).length === 0) return null;
  const live = (await admittedDossier(store, target))?.plan;
  if (live !== undefined && pinnedRef(live) === ref) return null;
  const reason = `The page cannot deploy another version of ${target}, as it reaches the machine.`;
  return refusal('role-insufficient', reason, { remedy: `Run idunn up ${target}` });
}
