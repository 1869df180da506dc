import type { Plan } from '@idunn/config';
import type { Hosts } from '../../hosts/machines/hosts.ts';

/** Whether a service's process is root on its machine. An agent that does not say counts as root. */
export async function runsAsRoot(hosts: Hosts, daemonUid: number, plan: Plan, activation: string): Promise<boolean> {
  if (hosts.clusters.at(plan.machine) !== null) return false;
  const agent = hosts.agentOf(plan.machine);
  if (agent === null) return ((await hosts.local.runsAs(activation))?.uid ?? daemonUid) === 0;
  const { identity } = plan.launch;
  if (identity !== undefined) return identity.users.some(({ uid }) => uid === 0);
  return (await agent.setup?.describe())?.isRoot ?? true;
}
