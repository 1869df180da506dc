import type { Judged, Violation } from './judged.ts';
import { forgotten, isHeld } from './restored.ts';

/**
 * Every transaction ends, and no process is left running that no authority names (F16). If the lease names a process
 * that restored records do not know, no other is granted the lease or stopped for it until an operator decides.
 */
export function endings(judged: Judged): readonly Violation[] {
  const { world, ended, results, deploys } = judged;
  const atMs = world.time.nowMs;
  const open = results.flatMap((result, index): Violation[] => {
    const deploy = deploys[index];
    // A deployment on a target that needs an operator may wait as long as the operator does.
    return result === null && !(deploy !== undefined && isHeld(judged, deploy.target))
      ? [{ of: 'ends', atMs, detail: `deploy ${index} of ${deploy?.target} (${deploy?.behaviour}) never ended` }]
      : [];
  });
  if (!ended) return open;
  const stuck = stuckIn(world);
  const unknown = forgotten(world);
  const byTarget = Map.groupBy(
    [...world.processes.values()].filter((one) => one.treeLives && !one.isLeftLockedOut && !unknown.has(one.id)),
    ({ activation }) => activation.target,
  );
  const left = [...byTarget].flatMap(([target, living]): Violation[] =>
    living.length <= 1 || stuck.has(target) || isHeld(judged, target)
      ? []
      : [{ of: 'leftover', atMs, detail: `${target} ends with ${living.map(({ id }) => id).join(' and ')} alive` }],
  );
  return [...open, ...left];
}

/**
 * Targets that could neither go forward nor roll back. The last build is relaunched again and again beside the previous
 * one. If an engine died while reporting this, the next one reports it through the incident.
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
