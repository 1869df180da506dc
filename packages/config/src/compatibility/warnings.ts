import { isClusterBinding } from '../binding/in-cluster.ts';
import type { Binding } from '../binding/schema.ts';
import type { AnyPlan } from '../model/site.ts';
import { rulesOf } from '../proxies/check.ts';
import { type Schedule, scheduleWarnings } from '../schedule/schedule.ts';

/** The schedules of a service, each with the name under which a message shows it. */
export function schedulesOf({ state }: Binding, plan: AnyPlan | null): readonly (readonly [string, Schedule])[] {
  const jobs = (plan?.launch?.jobs ?? []).map(({ id, schedule }) => [`job ${id}`, schedule] as const);
  if (state?.backup_schedule === undefined) return jobs;
  return [...jobs, ['backups', { cron: state.backup_schedule, timeZone: state.backup_time_zone ?? 'UTC' }]];
}

/**
 * Warnings about input that Idunn accepts only because an earlier release did. They are derived and never stored in
 * the plan, whose digest would change.
 */
export const inputWarnings = (binding: Binding, plan: AnyPlan | null): readonly string[] => [
  ...schedulesOf(binding, plan).flatMap(([name, schedule]) =>
    scheduleWarnings(schedule).map((text) => `${name}: ${text}`),
  ),
  ...compressionWarnings(binding),
];

/**
 * Warns if `route.compress` has no effect. This is not an error, because `init` writes the key, and a script that then
 * changes the route's driver or protocol must keep working.
 */
function compressionWarnings(binding: Binding): readonly string[] {
  const { route } = binding;
  if (route?.compress !== true) return [];
  const compresses = route.protocol === 'http' && rulesOf(route) === null && !isClusterBinding(binding);
  return compresses ? [] : ['route.compress has no effect, because only Idunn’s router compresses HTTP. Take it out.'];
}
