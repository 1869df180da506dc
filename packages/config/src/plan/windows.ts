import { type Outcome, ok, refusal, refused } from '@idunn/kernel';
import { refusedCell } from '../combinations/cells.ts';
import { FEATURES, type Feature } from '../combinations/features.ts';
import { type Plan, startKindOf } from '../model/plan.ts';

/** Refuses a plan that needs Linux-only features, and names them. */
export function runsOnWindows(plan: Plan): Outcome<'accepted'> {
  const { launch, target } = plan;
  const needs: readonly (readonly [Feature, boolean, string?])[] = [
    ['gated', startKindOf(plan) === 'gated', 'a rehearsal and a gated start, as an unmodified program with state'],
    ['companions', launch.companions !== undefined],
    ['links', launch.links !== undefined],
    ['jobs', launch.jobs !== undefined],
    ['start-script', launch.becomes !== undefined, 'a start script that ends in exec'],
    ['socket', launch.endpoint?.socket === true],
    ['own-user', launch.identity !== undefined],
    ['open-files', launch.limits.openFiles !== null],
    ['cpu', launch.limits.cpuMillis !== undefined],
  ];
  const unmet = needs.flatMap(([feature, isNeeded, name = FEATURES[feature]]) => {
    const cell = isNeeded ? refusedCell(feature, ['windows']) : null;
    return cell === null ? [] : { name, remedy: cell.wayOut };
  });
  if (unmet[0] === undefined) return ok('accepted');
  const reason = `${target} needs what Idunn cannot do on Windows: ${unmet.map(({ name }) => name).join('; ')}.`;
  return refused(refusal('windows-unable', reason, { remedy: unmet[0].remedy }));
}
