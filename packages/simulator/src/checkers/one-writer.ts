import type { Entry } from '../world/ledger.ts';
import type { World } from '../world/world.ts';
import type { Violation } from './types.ts';

/**
 * I1: at no instant can two activations commit a write to a target's state. Each write is checked against the rows at
 * that instant, and against every earlier write. A program with its own database compares no row. It may write as long
 * as the rows name no other activation, even if a rollback to it changes the epoch.
 */
export function oneWriter(world: World): readonly Violation[] {
  /** The latest lease row of each store, keyed first by `placeOf` and then by store. */
  const rows = new Map<string, Map<string, Entry & { kind: 'row' }>>();
  const lastHolders = new Map<string, string>();
  const highestEpochs = new Map<string, number>();
  const violations: Violation[] = [];

  for (const entry of world.ledger.entries) {
    if (entry.kind === 'row') {
      const place = placeOf(entry.store.slice(0, entry.store.indexOf('/')), entry.store.endsWith('/lease'));
      const rowsByStore = rows.get(place) ?? new Map();
      rows.set(place, rowsByStore.set(entry.store, entry));
      if (entry.activation !== null) lastHolders.set(entry.store, entry.activation);
    }

    if (entry.kind !== 'write') continue;
    const process = world.processes.get(entry.activation);
    // P1 covers a state that is in PostgreSQL alone, and `sharedFiles` covers shared writers.
    if (process?.isFencedByServer === true || process?.sharesFiles === true) continue;
    const target = process?.activation.target ?? '';
    const currentRows = rows.get(placeOf(target, process?.gate !== 'none'));
    const isUnfenced = process?.behaviour === 'own-database';
    const conflictingRow = [...(currentRows?.values() ?? [])].find((row) =>
      isUnfenced
        ? lastHolders.get(row.store) !== entry.activation
        : row.activation !== entry.activation || row.epoch !== entry.epoch,
    );
    if (conflictingRow !== undefined || currentRows === undefined) {
      const holder = conflictingRow?.activation ?? 'nobody';
      violations.push({
        of: 'I1',
        atMs: entry.atMs,
        detail: `${entry.activation} wrote while the row names ${holder}`,
      });
    }

    const highestSoFar = highestEpochs.get(target) ?? 0;
    if (entry.epoch < highestSoFar) {
      violations.push({
        of: 'I1',
        atMs: entry.atMs,
        detail: `${entry.activation} wrote under epoch ${entry.epoch} after ${highestSoFar}`,
      });
    }
    highestEpochs.set(target, Math.max(highestSoFar, entry.epoch));
  }
  return violations;
}

/** Where a target's rows are stored: in its stores, or in a file next to them. */
const placeOf = (target: string, inFile: boolean): string => (inFile ? `${target}/lease` : target);
