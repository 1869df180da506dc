import type { World } from '../world/world.ts';
import { mayLie, mayOvertake } from './allowed-faults.ts';
import type { Judged, Violation } from './types.ts';

/**
 * I3: an incarnation reported as admitted is named by both the real lease and the real route, and both name the same
 * process. A route never leads to a process before the lease names it.
 */
export const twoAuthorities = (judged: Judged): readonly Violation[] => [
  ...admittedWithoutBoth(judged.world),
  ...routedBeforeLease(judged),
];

const admittedWithoutBoth = (world: World): readonly Violation[] =>
  [...world.ledger.of('told-admitted'), ...world.ledger.of('told-restored')].flatMap(
    ({ atMs, incarnation, row, route }): Violation[] => {
      const violation = (detail: string): Violation[] => [{ of: 'I3', atMs, detail }];
      const rowIncarnation = row === null ? null : world.activations.get(row)?.incarnation;
      if (row !== null && rowIncarnation !== incarnation)
        return violation(`the lease names ${row}, told was ${incarnation}`);
      if (route === null) return [];
      if (route.length === 0) return violation('the route names nobody');
      const wrongMember = route.find((activation) => world.activations.get(activation)?.incarnation !== incarnation);
      if (wrongMember !== undefined) return violation(`the route names ${wrongMember}, told was ${incarnation}`);
      if (row !== null && route.some((activation) => activation !== row))
        return violation(`lease ${row}, route ${route.join()}`);
      return [];
    },
  );

/**
 * Finds each process that got the route before the lease. The check skips scenarios in which a driver lies, because
 * Idunn may then believe in a lease move that never happened. A late route change may land after the lease has moved
 * on, and then it is enough that the lease named that process earlier.
 */
function routedBeforeLease({ world, scenario }: Judged): readonly Violation[] {
  if (mayLie(scenario) || scenario.rival !== undefined) return [];
  const rows = new Map<string, string | null>();
  const formerHolders = new Set<string>();
  const mayLandLate = mayOvertake(scenario);
  return world.ledger.entries.flatMap((entry): Violation[] => {
    if (entry.kind === 'row') rows.set(entry.store, entry.activation);
    if (entry.kind === 'row' && entry.activation !== null && mayLandLate) formerHolders.add(entry.activation);
    if (entry.kind !== 'routed') return [];
    return entry.activations.flatMap((activation): Violation[] => {
      const target = world.activations.get(activation)?.target ?? '';
      const holders = [...rows].filter(([store]) => store.startsWith(`${target}/`)).map(([, holder]) => holder);
      if ((scenario.shapes[target]?.stores ?? 0) === 0 || holders.includes(activation) || formerHolders.has(activation))
        return [];
      return [{ of: 'I3', atMs: entry.atMs, detail: `${activation} was routed before the lease named it` }];
    });
  });
}
