import { z } from 'zod';
import { nameSchema } from './fields.ts';

/** Operation receipts that are kept for each target. */
export const RECEIPT_LIMIT = 256;

/** Which receipts of a target are kept. Ids are ordered as text; the greatest are kept. */
export const receiptsSchema = z.strictObject({
  schema: z.literal('idunn.receipts/v1'),
  target: nameSchema,
  /** In ascending order. */
  kept: z.array(nameSchema).max(RECEIPT_LIMIT).readonly(),
  /** The greatest evicted id. `null` if none was evicted. */
  evicted: nameSchema.nullable(),
});
export type ReceiptsRecord = z.infer<typeof receiptsSchema>;

export const noReceipts = (target: string): ReceiptsRecord => ({
  schema: 'idunn.receipts/v1',
  target,
  kept: [],
  evicted: null,
});

/**
 * Whether an id without a receipt may already have run. An id at or below the greatest evicted one never runs again
 * (I12). Ids are compared as text, without any clock. A full record also has no room for an id below all kept ones.
 */
export const isPastKeeping = ({ kept, evicted }: ReceiptsRecord, operation: string): boolean =>
  (evicted !== null && operation <= evicted) || (kept.length >= RECEIPT_LIMIT && operation < (kept[0] ?? ''));

/** Adds a receipt that is not past keeping. `dropped` is the receipt that was evicted to make room. */
export function withReceipt(
  receipts: ReceiptsRecord,
  operation: string,
): { readonly next: ReceiptsRecord; readonly dropped: string | null } {
  const kept = [...receipts.kept, operation].sort((a, b) => (a < b ? -1 : 1));
  const dropped = kept.length > RECEIPT_LIMIT ? (kept.shift() ?? null) : null;
  return { next: { ...receipts, kept, evicted: dropped ?? receipts.evicted }, dropped };
}
