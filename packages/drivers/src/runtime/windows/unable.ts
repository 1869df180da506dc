import { type Outcome, ok, refusal, refused } from '@idunn/kernel';
import { type Plan, startKindOf } from '@idunn/release';

/** Refuses by name what a plan needs and only Linux can do. */
export function runsOnWindows(plan: Plan): Outcome<'accepted'> {
  const { launch, target } = plan;
  const needs: readonly (readonly [boolean, string])[] = [
    [startKindOf(plan) === 'gated', 'a rehearsal and a gated start, as an unmodified program with state'],
    [launch.companions !== undefined, 'companions'],
    [launch.jobs !== undefined, 'scheduled jobs'],
    [launch.becomes !== undefined, 'a start script that ends in exec'],
    [launch.endpoint?.socket === true, 'a Unix socket'],
    [launch.identity !== undefined, 'a user of its own'],
    [launch.limits.openFiles !== null, 'the limit open_files'],
    [launch.limits.cpuMillis !== undefined, 'the limit cpu_millis'],
  ];
  const unmet = needs.filter(([isNeeded]) => isNeeded).map(([, what]) => what);
  if (unmet.length === 0) return ok('accepted');
  return refused(refusal('windows-unable', `${target} needs what Idunn cannot do on Windows: ${unmet.join('; ')}.`));
}
