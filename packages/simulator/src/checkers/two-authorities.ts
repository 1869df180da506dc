import type { World } from '../world/world.ts';
import { mayLie, mayOvertake } from './calm.ts';
import type { Judged, Violation } from './judged.ts';

/**
 * I3: an incarnation reported as admitted is named by both the real lease and the real route, and both name the same
 * process. A route never leads to a process before the lease names it.
 */
export const twoAuthorities = (judged: Judged): readonly Violation[] => [
  ...named(judged.world),
  ...routedFirst(judged),
];

const named = (world: World): readonly Violation[] =>
  [...world.ledger.of('told-admitted'), ...world.ledger.of('told-restored')].flatMap(
    ({ atMs, incarnation, row, route }): Violation[] => {
      const violation = (detail: string): Violation[] => [{ of: 'I3', atMs, detail }];
      const ofRow = row === null ? null : world.activations.get(row)?.incarnation;
      if (row !== null && ofRow !== incarnation) return violation(`the lease names ${row}, told was ${incarnation}`);
      if (route === null) return [];
      if (route.length === 0) return violation('the route names nobody');
      const astray = route.find((activation) => world.activations.get(activation)?.incarnation !== incarnation);
      if (astray !== undefined) return violation(`the route names ${astray}, told was ${incarnation}`);
      if (row !== null && route.some((activation) => activation !== row))
        return violation(`lease ${row}, route ${route.join()}`);
      return [];
    },
  );

/**
 * If a driver lies, Idunn may believe in a lease move that never happened. A late route change may land after the lease
 * has moved on, and then it is enough that the lease named that process earlier.
 */
function routedFirst({ world, scenario }: Judged): readonly Violation[] {
  if (mayLie(scenario) || scenario.rival !== undefined) return [];
  const rows = new Map<string, string | null>();
  const formerly = new Set<string>();
  const late = mayOvertake(scenario);
  return world.ledger.entries.flatMap((entry): Violation[] => {
    if (entry.kind === 'row') rows.set(entry.store, entry.activation);
    if (entry.kind === 'row' && entry.activation !== null && late) formerly.add(entry.activation);
    if (entry.kind !== 'routed') return [];
    return entry.activations.flatMap((activation): Violation[] => {
      const target = world.activations.get(activation)?.target ?? '';
      const own = [...rows].filter(([store]) => store.startsWith(`${target}/`)).map(([, holder]) => holder);
      if ((scenario.shapes[target]?.stores ?? 0) === 0 || own.includes(activation) || formerly.has(activation))
        return [];
      return [{ of: 'I3', atMs: entry.atMs, detail: `${activation} was routed before the lease named it` }];
    });
  });
}
