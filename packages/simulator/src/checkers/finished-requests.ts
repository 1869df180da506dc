import type { World } from '../world/world.ts';
import { mayLie, mayMislead } from './allowed-faults.ts';
import { forgottenEvents } from './restored.ts';
import type { Judged, Violation } from './types.ts';

/**
 * I12: a program that knows nothing of Idunn may finish its requests before it is asked to stop. This is not required
 * if a proxy reply was lost or false, because the proxy may then have held nothing.
 */
export const cut = ({ world, scenario }: Judged): readonly Violation[] =>
  mayLie(scenario) || mayMislead(scenario)
    ? []
    : world.ledger
        .of('cut')
        .filter(({ activation }) => wasAdmitted(world, activation))
        .map(({ atMs, activation, requests }) => ({
          of: 'I12',
          atMs,
          detail: `${activation} was ended while it served ${requests} requests`,
        }));

function wasAdmitted(world: World, activation: string): boolean {
  const lost = forgottenEvents(world);
  return world.ledger.of('told-admitted').some((entry) => entry.row === activation && !lost.has(entry));
}
