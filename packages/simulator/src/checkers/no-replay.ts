import type { World } from '../world/world.ts';
import { forgottenEvents } from './restored.ts';
import type { Violation } from './types.ts';

/**
 * I5: an epoch is never granted twice. An admission rests on a receipt for exactly its activation, not for an earlier
 * launch of the same incarnation. An activation whose credential was removed gets no new one.
 */
export function noReplay(world: World): readonly Violation[] {
  return [...risingEpochs(world), ...ownReceipts(world), ...mintedOnce(world)];
}

/** No retired activation is minted again. A retirement that was lost in a restore of the records does not count. */
function mintedOnce(world: World): readonly Violation[] {
  const unrecorded = forgottenEvents(world);
  const retired = new Set<string>();
  return world.ledger.entries.flatMap((entry): Violation[] => {
    if (entry.kind === 'retired' && !unrecorded.has(entry)) retired.add(entry.activation);
    if (entry.kind !== 'minted' || !retired.has(entry.activation)) return [];
    return [{ of: 'I5', atMs: entry.atMs, detail: `${entry.activation} was minted again after it had been removed` }];
  });
}

function risingEpochs(world: World): readonly Violation[] {
  const lastGrants = new Map<string, { epoch: number; activation: string }>();
  return world.ledger.of('row').flatMap(({ atMs, store, epoch, activation }): Violation[] => {
    if (activation === null) return [];
    const previous = lastGrants.get(store);
    lastGrants.set(store, { epoch, activation });
    if (previous === undefined || epoch > previous.epoch) return [];
    return [
      {
        of: 'I5',
        atMs,
        detail: `${activation} holds epoch ${epoch} after ${previous.activation} held ${previous.epoch}`,
      },
    ];
  });
}

function ownReceipts(world: World): readonly Violation[] {
  const receipts = world.ledger.of('ready');
  return world.ledger.of('told-admitted').flatMap(({ atMs, incarnation, row, route }): Violation[] => {
    const activation = row ?? route?.[0] ?? null;
    const hasIncarnationReceipt = receipts.some((ready) => ready.incarnation === incarnation && ready.atMs <= atMs);
    if (activation === null || !hasIncarnationReceipt) return [];
    const hasOwnReceipt = receipts.some((ready) => ready.activation === activation && ready.atMs <= atMs);
    return hasOwnReceipt
      ? []
      : [{ of: 'I5', atMs, detail: `${activation} was admitted on the receipt of an earlier launch` }];
  });
}
