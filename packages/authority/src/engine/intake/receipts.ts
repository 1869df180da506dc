import { type Mutation, type Outcome, ok, refusal, refused, untimelyFrom } from '@idunn/kernel';
import { isPastKeeping, noRings, RECEIPT_LIMIT, ringOf, withOlder, withReceipt } from '../../records/receipts.ts';
import { type Journal, put } from '../journal.ts';

export const noReceipt = (operationId: string): Outcome<never> =>
  refused(refusal('operation-unknown', `${operationId} has no receipt any more, or never had one.`));

/**
 * Reads both receipt records of a target. Every commit of `receipt-rings` also writes `receipts`. `receipts` is read
 * first, so a compare-and-swap on its generation protects both records.
 */
export async function readReceipts(journal: Journal, target: string) {
  const older = await journal.read('receipts', target);
  const stored = (await journal.read('receipt-rings', target))?.value ?? noRings(target);
  const rings = await withOlder(stored, older?.value, async () => {
    const operations = await Promise.all((older?.value.kept ?? []).map((id) => journal.read('operation', id)));
    return untimelyFrom(Math.max(0, ...operations.map((operation) => operation?.value.at.wallMs ?? 0)));
  });
  return { rings, generation: older?.generation ?? ('absent' as const) };
}

/** The writes that keep the receipt of a new operation, for the commit that accepts it (I12). */
export async function keepReceipt(
  journal: Journal,
  { target, operationId }: { readonly target: string; readonly operationId: string },
  nowMs: number,
): Promise<Outcome<readonly Mutation[]>> {
  const stored = await readReceipts(journal, target);
  if (isPastKeeping(stored.rings, operationId)) return noReceipt(operationId);
  // Limit the ids from a clock that is ahead. If they filled the ring, every id with the right time would be refused.
  const isAhead = (id: string): boolean => id >= untimelyFrom(nowMs) && ringOf(id) === 'generated';
  if (isAhead(operationId) && stored.rings.kept.filter(isAhead).length >= RECEIPT_LIMIT / 2) {
    const remedy = 'Set the clock of this computer, or the server’s, to the right time.';
    return refused(refusal('request-invalid', `${operationId} was made by a clock that is ahead.`, { remedy }));
  }
  const { receipts, rings, dropped } = withReceipt(stored.rings, operationId);
  return ok([
    put('receipts', target, receipts, stored.generation),
    ...(rings.kept.length + dropped.length === 0 ? [] : [put('receipt-rings', target, rings)]),
    ...dropped.map((id) => put('operation', id, null)),
  ]);
}
