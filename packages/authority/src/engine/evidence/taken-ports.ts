import type { TargetActor } from '../actor/actor.ts';

/** Ports of what lives, is about to, or may be named by a route still: no two launches of a fleet share one. */
export const portsOf = ({ record, runs }: TargetActor): readonly number[] => {
  const living = [record?.value.admitted, record?.value.stranded];
  return [...new Set([...living, ...[...runs.values()].map(({ tx }) => tx.state)].flatMap(portsIn))];
};

/** What was found in a part of a record; parts are replaced, never changed. */
const foundIn = new WeakMap<object, readonly number[]>();

function portsIn(part: unknown): readonly number[] {
  if (typeof part !== 'object' || part === null) return [];
  const known = foundIn.get(part);
  if (known !== undefined) return known;
  const found = Object.entries(part).flatMap(([name, item]: [string, unknown]) =>
    name === 'port' && typeof item === 'number' ? [item] : portsIn(item),
  );
  foundIn.set(part, found);
  return found;
}
