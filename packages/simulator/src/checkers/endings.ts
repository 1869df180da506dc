import { forgotten, isHeld } from './restored.ts';
import type { Judged, Violation } from './types.ts';

/**
 * Every transaction ends, and no process is left running that neither the lease nor the route names (F16). A target is
 * excused if its lease names a process that restored records do not know, because Idunn then waits for an operator.
 */
export function endings(judged: Judged): readonly Violation[] {
  const { world, ended, results, deploys } = judged;
  const atMs = world.time.nowMs;
  const unfinished = results.flatMap((result, index): Violation[] => {
    const deploy = deploys[index];
    // A deployment on a target that needs an operator may wait as long as the operator does.
    return result === null && !(deploy !== undefined && isHeld(judged, deploy.target))
      ? [{ of: 'ends', atMs, detail: `deploy ${index} of ${deploy?.target} (${deploy?.behaviour}) never ended` }]
      : [];
  });
  if (!ended) return unfinished;

  const stuck = stuckIn(world);
  const forgottenIds = forgotten(world);
  const byTarget = Map.groupBy(
    [...world.processes.values()].filter(
      (launch) => launch.isTreeAlive && !launch.isLeftLockedOut && !forgottenIds.has(launch.id),
    ),
    ({ activation }) => activation.target,
  );
  const leftovers = [...byTarget].flatMap(([target, living]): Violation[] =>
    living.length <= 1 || stuck.has(target) || isHeld(judged, target)
      ? []
      : [{ of: 'leftover', atMs, detail: `${target} ends with ${living.map(({ id }) => id).join(' and ')} alive` }],
  );
  return [...unfinished, ...leftovers];
}

/**
 * The targets whose deployment could neither go forward nor roll back. Idunn keeps relaunching their last build beside
 * the previous one. Incidents count too: if an engine dies before it reports the outcome, the next engine opens one.
 */
function stuckIn({ ledger }: Judged['world']): ReadonlySet<string> {
  const stuck = new Set<string>();
  for (const entry of ledger.entries) {
    if (entry.kind === 'told-admitted') stuck.delete(entry.target);
    if (entry.kind === 'told-ended' && entry.outcome === 'operator-required') stuck.add(entry.target);
    if (entry.kind === 'told-incident' && entry.code === 'operator-required' && entry.open) stuck.add(entry.target);
  }
  return stuck;
}
