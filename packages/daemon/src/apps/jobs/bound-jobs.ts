import type { BoundJobsPort } from '@idunn/authority';
import { type Binding, boundJobsOf, type Plan, servicesForJobs } from '@idunn/config';
import type { FleetSource } from '../../core/fleet/fleet-source.ts';

/** Gives the engine the jobs of each binding. A binding with a fault keeps the jobs that it last had. */
export function boundJobsPort(fleet: FleetSource): BoundJobsPort {
  const lastValid = new Map<string, ReturnType<typeof boundJobsOf>>();
  return {
    of(target) {
      const binding = fleet.last.fleet.bindings.get(target)?.binding;
      if (binding !== undefined) lastValid.set(target, boundJobsOf(binding));
      return lastValid.has(target) ? lastValid.get(target) : null;
    },
    subscribe(listener) {
      let announced = fleet.last;
      fleet.afterRead(async () => {
        if (fleet.last === announced) return;
        announced = fleet.last;
        listener();
      });
    },
  };
}

/** Warns of the binding's jobs that cannot run once this plan is live, as after a rollback. */
export function homelessJobsWarning(binding: Binding | undefined, { target, launch }: Plan): string | null {
  const homeless = ((binding && boundJobsOf(binding)) ?? []).filter(
    ({ processType }) => !servicesForJobs(launch).includes(processType),
  );
  const warnings = homeless.map(
    ({ id, processType }) =>
      `This release has no service ${processType}, so each run of the job ${id} fails. ` +
      `To remove it: idunn job remove ${target} ${id}`,
  );
  return warnings.join('\n') || null;
}
