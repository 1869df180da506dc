import type { Evidence } from '@idunn/kernel';
import type { LeaseRows } from '../../ports/lease-port.ts';
import type { LeaseMove, LeasePosition } from '../../records/handover.ts';

/** The combined reading of the lease rows of all stores. */
export type RowsReading =
  | { readonly kind: 'uniform'; readonly position: LeasePosition }
  /** The move has begun in some stores and has not finished in all of them. */
  | { readonly kind: 'moving' }
  | { readonly kind: 'differing'; readonly detail: string };

export const samePosition = (a: LeasePosition, b: LeasePosition): boolean =>
  a.epoch === b.epoch && a.activation === b.activation;

/**
 * Interprets the rows, given a move that may be in progress. Rows that the move does not explain are `differing`, and
 * nothing is granted.
 */
export function readRows(rows: LeaseRows, move: LeaseMove | null): RowsReading {
  const list = Object.values(rows);
  const first = list[0];
  if (first === undefined) return { kind: 'differing', detail: 'no store carries a row' };
  const position = { epoch: first.epoch, activation: first.activation };
  const uniform = list.every((row) => samePosition(row, position));
  // Between the revocation and the grant, a row has the new epoch and no holder.
  const halfway = move !== null && { epoch: move.to.epoch, activation: null };
  // If every store is revoked on the way to a grant, the move is still in progress. The rows do not mean that the lease
  // is free.
  if (halfway && move.to.activation !== null && uniform && samePosition(position, halfway)) return { kind: 'moving' };
  if (uniform) return { kind: 'uniform', position };
  const explained =
    halfway &&
    list.every((row) => samePosition(row, move.from) || samePosition(row, move.to) || samePosition(row, halfway));
  if (explained) return { kind: 'moving' };
  const detail = Object.entries(rows).map(([store, row]) => `${store}: ${row.activation ?? 'nobody'} at ${row.epoch}`);
  return { kind: 'differing', detail: detail.join(', ') };
}

/** The position that the rows of all stores agree on. `null` if the rows differ or were not read. */
export function agreedPosition(rows: Evidence<LeaseRows>): LeasePosition | null {
  const reading = rows.kind === 'seen' ? readRows(rows.value, null) : null;
  return reading?.kind === 'uniform' ? reading.position : null;
}
