import type { HistoryDraft, Json, Moment } from '@idunn/kernel';
import { isAfterOutOfMemory } from '../../decisions/restart/out-of-memory.ts';
import type { Begin } from '../../decisions/restart/restart-steps.ts';
import type { ContinuityRecord } from '../../records/continuity.ts';
import { isStoppedByRestore, type TargetRecord } from '../../records/target.ts';

/** The history entries for a change of continuity's record. Preparing a spare adds none. */
export function continuityHistory(
  targetRecord: TargetRecord,
  before: ContinuityRecord | null,
  record: ContinuityRecord,
  begin: Begin | null,
  now: Moment,
): readonly HistoryDraft[] {
  const { target } = targetRecord;
  const draft = (kind: string, body: { readonly [name: string]: Json }): HistoryDraft => ({
    kind,
    subject: target,
    actor: 'continuity',
    tenant: 'local',
    atMs: now.wallMs,
    body: { target, streak: record.streak, ...body },
  });
  if (begin !== null) {
    const { id, request, log } = begin.transaction;
    const cause = request.kind === 'continuity' ? request.cause : null;
    const phases = log.map(({ phase, note }) => draft('transaction.phase', { transaction: id, phase, note }));
    const isAfterRestore = cause === 'died' && targetRecord.stranded === null && isStoppedByRestore(targetRecord);
    const restore = isAfterRestore ? { afterRestore: true } : {};
    const memory = isAfterOutOfMemory(begin.transaction) ? { outOfMemory: true } : {};
    return [draft('continuity.restart', { transaction: id, cause, ...restore, ...memory }), ...phases];
  }

  const ended = record.companions === before?.companions ? undefined : record.companions?.ends.at(-1);
  if (ended !== undefined)
    return [draft('process.ended', { name: ended.name, outcome: ended.how, streak: ended.streak })];
  if (record.deferral !== null && before?.deferral !== record.deferral) {
    return [draft('continuity.deferred', { code: record.deferral.code, reason: record.deferral.reason })];
  }
  return record.anchor !== null && before?.anchor !== record.anchor ? [draft('continuity.waiting', {})] : [];
}
