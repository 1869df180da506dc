import type { EngineApi } from '@idunn/authority';
import type { TargetStatus } from '@idunn/client';
import { type Plan, startKindOf } from '@idunn/config';
import { within } from '@idunn/kernel';
import type { DaemonContext } from '../../core/context.ts';
import { shownOf } from '../../monitoring/attendant/attended-view.ts';
import type { Hosts } from './hosts.ts';

/** After this timeout a status omits the readings, so that it does not wait for a link that just went down. */
const PATIENCE_MS = 500;

/** The last readings of the attended programs on other machines and in clusters, by target. */
export async function attendedElsewhere(
  { machines, machine, fleet }: DaemonContext,
  hosts: Hosts,
  engine: Pick<EngineApi, 'machineOf'>,
  only?: readonly string[],
): Promise<Record<string, TargetStatus['attended']>> {
  const readings: Record<string, TargetStatus['attended']> = {};
  const all = new Set(machines.entries().flatMap(({ signers }) => signers.map(({ target }) => target)));
  if (hosts.clusters.names().length > 0) for (const target of only ?? fleet.last.targets) all.add(target);
  const requests = [...all].map(async (target) => {
    const remote = only?.includes(target) === false ? null : hosts.on(engine.machineOf(target));
    if (remote?.link?.standing().kind !== 'attached') return;
    const programs = await within(machine.timers, PATIENCE_MS, remote.upkeep.attended(target)).catch(() => []);
    if (programs !== 'late') readings[target] = programs.map((program) => shownOf(program, machine.clock));
  });
  await Promise.all(requests);
  return readings;
}

/**
 * The user that a service runs as. It comes from the plan, so that it stays the same while the machine is silent.
 * `null` if the plan has two users, because only the agent knows which one is in use.
 */
export function plannedUser(plan: Plan | undefined): NonNullable<TargetStatus['runsAs']> | null {
  const [user, second] = plan?.launch.identity?.users ?? [];
  if (plan === undefined || user === undefined || second !== undefined) return null;
  return { uid: user.uid, separation: startKindOf(plan) === 'gated' ? 'user-per-workload' : 'user-per-target' };
}
