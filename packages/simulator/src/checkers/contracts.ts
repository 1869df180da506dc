import { keeps, operationsAt, revisionOf } from '../world/contracts.ts';
import { commitOf, digestOf } from '../world/sources.ts';
import type { Judged, Violation } from './types.ts';

/** Checks that no build starts which may lack an operation of the last admitted build, unless that pair was allowed. */
export function contracts({ world, shapes, deploys }: Judged): readonly Violation[] {
  if (Object.values(shapes).every(({ contract }) => contract === undefined)) return [];
  const found: Violation[] = [];
  const offers = new Map<string, string | null>();
  const served = new Map<string, string | null>();
  for (const entry of world.ledger.entries) {
    if (entry.kind === 'told-admitted') served.set(entry.target, offers.get(entry.incarnation ?? '') ?? null);
    if (entry.kind !== 'started') continue;
    const { target = '', incarnation = '' } = world.activations.get(entry.activation) ?? {};
    const ref = [...world.refs.values()].find(
      (one) => digestOf(`executable ${commitOf(target, one)}`) === entry.sealed,
    );
    const [old, next] = [served.get(target) ?? null, operationsAt(revisionOf(ref ?? ''))];
    offers.set(incarnation, next);
    if (old === null || old === next || (next !== null && keeps(old, next) && !next.includes('?'))) continue;
    const isAllowed = deploys.some(({ allows }) => allows?.map(operationsAt).join() === [old, next].join());
    if (!isAllowed) found.push({ of: 'contract', atMs: entry.atMs, detail: `${target} offers ${next} after ${old}` });
  }
  return found;
}
