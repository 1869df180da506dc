// Some calls about a Compose project name a second version: the next launch or the incumbent. If agent.toml does not
// grant that version, these wrappers let the call go on without it.

import { projectOf } from '@idunn/config';
import type { PortableHost } from '@idunn/host';
import type { AgentPorts } from '@idunn/machine';
import { Grants, needsOf } from '../grants.ts';
import type { AgentHome } from '../home.ts';

type Workload = AgentPorts['workload'];
type Migration = NonNullable<AgentPorts['migration']>;

/** A stop spares containers only for a next launch that may start. */
export function stopsWithinGrants(
  home: AgentHome,
  machine: string,
  workload: PortableHost['workload'],
): Pick<Workload, 'stop' | 'stopKept'> {
  const ifGranted = (next: Parameters<Workload['stop']>[2]) =>
    next && new Grants(home).whyNot(machine, needsOf(next)) === null ? next : undefined;
  const stopKept = workload.stopKept?.bind(workload);
  return {
    stop: (handle, graceMs, next) => workload.stop(handle, graceMs, ifGranted(next)),
    ...(stopKept && { stopKept: (target, graceMs, next) => stopKept(target, graceMs, ifGranted(next)) }),
  };
}

/**
 * Takes the withdrawn grants out of the live version's plan. The driver then does not start that version on a copy, and
 * the commit that drops such a grant can still be deployed.
 */
export function migrationsWithinGrants(home: AgentHome, migration: Migration): Migration {
  function narrowed<Change extends Parameters<Migration['rehearse']>[0]>(change: Change): Change {
    const { incumbent } = change;
    const project = projectOf(incumbent?.plan.launch);
    if (incumbent === undefined || project === null) return change;
    const withdrawn = new Grants(home).lackedGrants(needsOf(incumbent.plan));
    const manager = { ...project, grants: project.grants.filter((grant) => !withdrawn.includes(grant)) };
    const plan = { ...incumbent.plan, launch: { ...incumbent.plan.launch, manager } };
    return { ...change, incumbent: { ...incumbent, plan } };
  }
  return {
    ...migration,
    rehearse: (change, ...rest) => migration.rehearse(narrowed(change), ...rest),
    run: (grant, signal) => migration.run(narrowed(grant), signal),
  };
}
