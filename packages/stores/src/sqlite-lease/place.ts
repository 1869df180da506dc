import type { LeaseRow, SwapRequest } from '@idunn/authority';

/**
 * The position of one store's row during a swap. With several stores, `revoked` is the intermediate step: the new epoch
 * without a holder.
 */
export type SwapPosition = 'from' | 'revoked' | 'to' | 'elsewhere';

/** Tells where a row stands in a swap. A row that has arrived counts as `to`, so a repeated swap changes nothing. */
export function placeOf(row: LeaseRow, stateId: string, { from, to }: SwapRequest): SwapPosition {
  if (row.stateId !== stateId) return 'elsewhere';
  if (row.epoch === to.epoch && row.activation === to.activation) return 'to';
  if (row.epoch === from.epoch && row.activation === from.activation) return 'from';
  return row.epoch === to.epoch && row.activation === null ? 'revoked' : 'elsewhere';
}
