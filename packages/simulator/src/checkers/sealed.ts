import type { World } from '../world/world.ts';
import type { Violation } from './types.ts';

/** I2: only a program that matches its sealed release ever gets the lease or the route. */
export function sealed(world: World): readonly Violation[] {
  const ungrantable = new Set(
    world.ledger
      .of('started')
      .filter((entry) => entry.executable !== entry.sealed)
      .map(({ activation }) => activation),
  );

  const ran = world.ledger.of('ran');
  for (const passing of ran) if (!passing.granted && !isNamed(world, passing)) ungrantable.add(passing.activation);
  // A gated program shows its executable only after its grant, so only the route can be withheld from it.
  const mismatchedAfterGate = ran.filter((passing) => passing.granted && passing.executable !== passing.sealed);
  const unroutable = new Set([...ungrantable, ...mismatchedAfterGate.map(({ activation }) => activation)]);

  return world.ledger.entries.flatMap((entry): Violation[] => {
    if (entry.kind === 'granted' && ungrantable.has(entry.activation)) {
      return [
        { of: 'I2', atMs: entry.atMs, detail: `${entry.activation} runs another binary and was granted the lease` },
      ];
    }
    const routed =
      entry.kind === 'routed' ? entry.activations.find((activation) => unroutable.has(activation)) : undefined;
    return routed === undefined
      ? []
      : [{ of: 'I2', atMs: entry.atMs, detail: `${routed} runs another binary and was routed` }];
  });
}

/**
 * Between the last check of the gate and the move of the row, Idunn cannot notice a program that passes the gate by
 * itself.
 */
const UNSEEN_MS = 5;

/**
 * Whether the lease row named a program by the time that it passed its gate, or within `UNSEEN_MS`. Such a program does
 * no harm, because Idunn saw every other program exit before it moved the row.
 */
function isNamed(world: World, ran: { readonly activation: string; readonly atMs: number }): boolean {
  const rows = world.ledger.of('row');
  if (!world.processes.get(ran.activation)?.writesUngranted) {
    return rows.some(({ activation, atMs }) => activation === ran.activation && atMs - ran.atMs <= UNSEEN_MS);
  }
  const grantRow = rows.find(({ activation }) => activation === ran.activation);
  // In PostgreSQL the move begins with a row of the same epoch that names nobody.
  return rows.some(
    ({ store, epoch, atMs }) => store === grantRow?.store && epoch === grantRow.epoch && atMs - ran.atMs <= UNSEEN_MS,
  );
}
