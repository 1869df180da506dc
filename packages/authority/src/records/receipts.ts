// Decides which command receipts a target keeps. A ring is a bounded list of operation ids that evicts its lowest id.

import { isTimelyOperationId } from '@idunn/kernel';
import { z } from 'zod';
import { nameSchema } from './fields.ts';

/** Operation receipts that are kept in each ring of a target. */
export const RECEIPT_LIMIT = 256;

/**
 * The receipts in the format that the older Idunn of commit `5ad3813b` reads. It has a single ring, which lists only
 * the ids that are greater than every evicted id.
 */
export const receiptsSchema = z.strictObject({
  schema: z.literal('idunn.receipts/v1'),
  target: nameSchema,
  /** In ascending order. */
  kept: z.array(nameSchema).max(RECEIPT_LIMIT).readonly(),
  /** The greatest evicted id. `null` if none was evicted. */
  evicted: nameSchema.nullable(),
});
export type ReceiptsRecord = z.infer<typeof receiptsSchema>;

/** Generated ids and ids that callers choose have separate rings, so that evicting one kind never blocks the other. */
export const ringsSchema = z.strictObject({
  schema: z.literal('idunn.receipt-rings/v1'),
  target: nameSchema,
  /** In the stored record, this has only the ids that the target's `receipts` record does not list. */
  kept: z
    .array(nameSchema)
    .max(2 * RECEIPT_LIMIT)
    .readonly(),
  /** The greatest evicted id of each ring. Empty if none was evicted. */
  evicted: z.strictObject({ generated: z.string(), chosen: z.string() }),
});
export type Rings = z.infer<typeof ringsSchema>;

export const noRings = (target: string): Rings => ({
  schema: 'idunn.receipt-rings/v1',
  target,
  kept: [],
  evicted: { generated: '', chosen: '' },
});

/** Only this prefix of an id is tested, because batches and multi-step commands add a suffix to a generated id. */
const GENERATED_LENGTH = 48;
export const ringOf = (operation: string): keyof Rings['evicted'] =>
  isTimelyOperationId(operation.slice(0, GENERATED_LENGTH), Number.POSITIVE_INFINITY) ? 'generated' : 'chosen';

const greater = (one: string, other: string): string => (one > other ? one : other);
const greatestEvicted = ({ evicted }: Rings): string => greater(evicted.generated, evicted.chosen);

/**
 * Merges in the `receipts` record, which an older daemon may have changed. That daemon knows only one ring, so its
 * evictions count for both rings. `generatedBelow` returns an upper bound on the timely ids that it can have accepted.
 * If the id that it evicted last is a generated one, that id is the exact bound, even if its clock was far ahead.
 */
export async function withOlder(
  rings: Rings,
  older: ReceiptsRecord | undefined,
  generatedBelow: () => Promise<string>,
): Promise<Rings> {
  const kept = [...new Set([...rings.kept, ...(older?.kept ?? [])])].sort();
  const chosen = older?.evicted ?? '';
  if (chosen <= greatestEvicted(rings)) return { ...rings, kept };
  const bound = ringOf(chosen) === 'generated' ? chosen : await generatedBelow();
  const generated = greater(rings.evicted.generated, chosen < bound ? chosen : bound);
  return { ...rings, kept, evicted: { generated, chosen } };
}

/**
 * Whether an id without a receipt may already have run. An id at or below the greatest evicted one of its ring never
 * runs again (I12). Ids are compared as text. A full ring also has no room for an id below all kept ones.
 */
export function isPastKeeping({ kept, evicted }: Rings, operation: string): boolean {
  const ring = ringOf(operation);
  return operation <= evicted[ring] || operation < (kept.filter((id) => ringOf(id) === ring).at(-RECEIPT_LIMIT) ?? '');
}

/** Adds a receipt for which `isPastKeeping` is false. Returns both records, and the ids evicted to make room. */
export function withReceipt(
  rings: Rings,
  operation: string,
): { readonly receipts: ReceiptsRecord; readonly rings: Rings; readonly dropped: readonly string[] } {
  const all = [...rings.kept, operation].sort();
  const evicted = { ...rings.evicted };
  const dropped = (['generated', 'chosen'] as const).flatMap((ring) => {
    const excess = all.filter((id) => ringOf(id) === ring).slice(0, -RECEIPT_LIMIT);
    evicted[ring] = greater(evicted[ring], excess.at(-1) ?? '');
    return excess;
  });
  const floor = greatestEvicted({ ...rings, evicted });
  const listed = all.filter((id) => id > floor).slice(-RECEIPT_LIMIT);
  return {
    receipts: { schema: 'idunn.receipts/v1', target: rings.target, kept: listed, evicted: floor || null },
    rings: { ...rings, kept: all.slice(0, all.length - listed.length).filter((id) => !dropped.includes(id)), evicted },
    dropped,
  };
}
