import type { TargetActor } from '../actor/actor.ts';

/**
 * Ports of processes that run, are about to start, or may still be in a route. No two launches of a fleet share a port.
 */
export const portsOf = ({ record, runs }: TargetActor): readonly number[] => {
  const living = [record?.value.admitted, record?.value.stranded];
  return [...new Set([...living, ...[...runs.values()].map(({ tx }) => tx.state)].flatMap(portsIn))];
};

/** Caches the ports found in each part of a record. Parts are immutable. */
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
