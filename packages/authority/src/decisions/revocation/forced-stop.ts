import type { Moment } from '@idunn/kernel';
import type { Requester } from '../../records/requester.ts';
import { lastServed, type TargetRecord } from '../../records/target.ts';
import { newTransaction, type TransactionRecord } from '../../records/transaction.ts';

/** True for the `down` that Idunn starts itself for a build that must not run. No command has its id. */
export const isForcedStop = ({ request, id, operation }: TransactionRecord): boolean =>
  request.kind === 'down' && operation === id;

/**
 * Begins the `down` of a build that must not run. Returns `null` while a handover or a restart owns the target. Like a
 * restart, it runs outside the queue. So it does not wait for a deployment that is before its fence, and that
 * deployment continues afterwards.
 */
export function beginForcedStop(
  record: TargetRecord,
  id: string,
  by: Requester,
  now: Moment,
): { readonly transaction: TransactionRecord; readonly target: TargetRecord } | null {
  const { target, instance, machine, takenBy, restart } = record;
  if (takenBy !== null || restart !== null) return null;
  const last = lastServed(record);
  // Truncating inside a surrogate pair would produce a record that the store rejects.
  const reason = by.reason?.slice(0, 512).toWellFormed();
  const about = { id, target, instance, machine, operation: id, ...by, ...(reason && { reason }), intakeAt: now };
  const transaction: TransactionRecord = {
    ...newTransaction({ ...about, request: { kind: 'down' } }),
    begunAt: now,
    state: { phase: 'stopping', ...(last === null ? {} : { plan: last.plan }), gone: false },
    log: [{ phase: 'stopping', at: now, tookMs: null, note: reason ?? null }],
  };
  return { transaction, target: { ...record, takenBy: id, restart: id } };
}
