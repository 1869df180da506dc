import type { Moment } from '@idunn/kernel';
import type { Requester } from '../../records/requester.ts';
import { lastServed, type TargetRecord } from '../../records/target.ts';
import { newTransaction, type TransactionRecord } from '../../records/transaction.ts';

/** The `down` that Idunn itself begins for a build that must not run. No command has its id. */
export const isTakeOff = ({ request, id, operation }: TransactionRecord): boolean =>
  request.kind === 'down' && operation === id;

/**
 * Begins that `down`; `null` while a handover or a restart owns the target. It takes a restart's place beside the
 * queue. So it waits for no deployment before its fence, and such a deployment goes on afterwards.
 */
export function beginTakeOff(
  record: TargetRecord,
  id: string,
  by: Requester,
  now: Moment,
): { readonly transaction: TransactionRecord; readonly target: TargetRecord } | null {
  const { target, instance, machine, takenBy, restart } = record;
  if (takenBy !== null || restart !== null) return null;
  const last = lastServed(record);
  // A cut inside a surrogate pair would make a record that the store refuses.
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
