import { type Moment, refusal } from '@idunn/kernel';
import type { BatchEntry, BatchRecord, EntryEnd } from '../../records/batch.ts';
import type { OperationRecord } from '../../records/operation.ts';
import type { TargetRecord } from '../../records/target.ts';
import type { TransactionRecord } from '../../records/transaction.ts';
import { whyNotWithdrawn } from '../operator/withdrawing.ts';
import { isLate, isSuperseded, SCHEDULE, servedCommits, wakeInMs, whyLate } from './schedule.ts';

/** The evidence for one watched entry: its target's record, and the transaction with the entry's operation id. */
export interface EntryEvidence {
  readonly record: TargetRecord | null;
  readonly transaction: TransactionRecord | null;
  /**
   * The last command that set what the target should serve, and its time. Present until the entry has a transaction.
   */
  readonly lastWord?: Pick<OperationRecord, 'actor' | 'request' | 'at'>;
}

export interface BatchEvidence {
  readonly now: Moment;
  readonly entries: ReadonlyMap<string, EntryEvidence>;
}

export type BatchDecision =
  | { readonly kind: 'persist'; readonly batch: BatchRecord }
  | { readonly kind: 'submit'; readonly entry: BatchEntry }
  | { readonly kind: 'cancel'; readonly transaction: string }
  | { readonly kind: 'rest'; readonly wakeInMs: number | null };

const NO_EVIDENCE: EntryEvidence = { record: null, transaction: null };

const isRunning = ({ begun, end }: BatchEntry): boolean => begun === true && end === undefined;

export const isWatched = (batch: BatchRecord, entry: BatchEntry): boolean =>
  isRunning(entry) || entry.missed === true || (batch.schedule !== undefined && entry.end === undefined);

export const endedWell = (end: EntryEnd | undefined): boolean =>
  end?.outcome === 'admitted' || end?.outcome === 'unchanged' || end?.outcome === 'done';

/** Decides a batch's next action. Each command gets a derived operation id, so it is safe to repeat. */
export function decideBatch(batch: BatchRecord, e: BatchEvidence): BatchDecision {
  const isDue = e.now.wallMs >= (batch.schedule?.dueMs ?? Number.NEGATIVE_INFINITY);
  const begun = batch.begunAt === undefined && isDue ? { ...batch, begunAt: e.now } : batch;
  const next = advance(begun, e);
  if (next !== batch) return { kind: 'persist', batch: next };

  const isStopped = batch.cancelled !== undefined || isLate(batch, e.now);
  for (const entry of batch.entries.filter(isRunning)) {
    const { record, transaction } = e.entries.get(entry.target) ?? NO_EVIDENCE;
    // The queue may hold a newer deployment, so a scheduled entry waits for its outcome.
    const waitsForQueue = batch.schedule !== undefined && (record?.queue.length ?? 0) > 0;
    if (transaction === null && !waitsForQueue) return { kind: 'submit', entry };
    if (transaction !== null && isStopped && whyNotWithdrawn(transaction, 'cancel') === null) {
      return { kind: 'cancel', transaction: transaction.id };
    }
  }
  return { kind: 'rest', wakeInMs: wakeInMs(batch, e.now) };
}

/**
 * Marks finished entries as ended and begins the entries that are ready. Returns the same object if nothing changes.
 */
function advance(batch: BatchRecord, e: BatchEvidence): BatchRecord {
  const ends = new Map<string, EntryEnd | undefined>();
  const settled = batch.entries.map((entry) => {
    const evidence = e.entries.get(entry.target) ?? NO_EVIDENCE;
    const end = entry.end === undefined ? decideEntryEnd(batch, entry, evidence, ends, e.now) : null;
    const next = end === null ? acknowledge(batch, entry, evidence) : withEnd(batch, entry, end, evidence.record);
    ends.set(entry.target, next.end);
    return next;
  });

  let freeSlots = batch.begunAt === undefined ? 0 : batch.parallel - settled.filter(isRunning).length;
  const entries = settled.map((entry): BatchEntry => {
    // An entry is ready if it has neither begun nor ended, and every entry that it comes after has ended well.
    const isReady =
      (entry.begun ?? entry.end) === undefined && entry.after.every((target) => endedWell(ends.get(target)));
    return isReady && freeSlots-- > 0 ? { ...entry, begun: true } : entry;
  });

  if (batch.endedAt === undefined && entries.every(({ end }) => end !== undefined)) {
    return { ...batch, entries, endedAt: e.now };
  }
  return entries.every((entry, index) => entry === batch.entries[index]) ? batch : { ...batch, entries };
}

/** Decides how an entry ends. Returns `null` while the entry still waits or runs. */
function decideEntryEnd(
  batch: BatchRecord,
  entry: BatchEntry,
  { record, transaction, lastWord }: EntryEvidence,
  ends: ReadonlyMap<string, EntryEnd | undefined>,
  now: Moment,
): EntryEnd | null {
  if (entry.begun === true && transaction !== null) {
    if (transaction.result === null) return null;
    const { outcome, refusal: why } = transaction.result;
    if (outcome === 'cancelled' && transaction.withdrawal?.actor === SCHEDULE) {
      return { outcome, transaction: transaction.id, refusal: whyLate(batch) };
    }
    // The batch stores only a short refusal. The detail, which may be a whole log, stays in the transaction.
    const brief = why === null ? null : refusal(why.code, why.reason.slice(0, 1_000), { remedy: why.remedy });
    return { outcome, transaction: transaction.id, refusal: brief };
  }

  const endWithoutTransaction = (outcome: EntryEnd['outcome'], why: EntryEnd['refusal']): EntryEnd => ({
    outcome,
    transaction: null,
    refusal: why,
  });
  if (batch.cancelled !== undefined) {
    return endWithoutTransaction(
      'cancelled',
      refusal('cancelled-by-operator', `${batch.cancelled.actor} cancelled ${batch.id}.`),
    );
  }
  if (isLate(batch, now)) return endWithoutTransaction('expired', whyLate(batch));
  const failed = entry.after.find((target) => ends.get(target) !== undefined && !endedWell(ends.get(target)));
  if (failed !== undefined) {
    const outcome = ends.get(failed)?.outcome ?? '';
    return endWithoutTransaction(
      'skipped',
      refusal('batch-skipped', `${entry.target} comes after ${failed}, which ended ${outcome}.`),
    );
  }

  if (entry.begun === undefined) return null;
  if (lastWord !== undefined && isOverruled(batch, entry, lastWord)) {
    const reason = `${lastWord.actor} asked for ${lastWord.request.kind} of ${entry.target} while ${batch.id} waited.`;
    return endWithoutTransaction('skipped', refusal('batch-superseded', reason));
  }
  if (!isSuperseded(entry, record)) return null;
  const reason = `${entry.target} was deployed, rolled back or taken down after ${batch.id} was scheduled.`;
  return endWithoutTransaction('skipped', refusal('batch-superseded', reason));
}

/**
 * True if a later command asked the target for something else. The target's queue keeps commands in order, but an entry
 * that is not queued yet could otherwise undo that later command.
 */
function isOverruled({ at }: BatchRecord, { request }: BatchEntry, last: NonNullable<EntryEvidence['lastWord']>) {
  const isLater = last.at.bootId === at.bootId ? last.at.monotonicMs > at.monotonicMs : last.at.wallMs > at.wallMs;
  const requestKey = (command: typeof last.request): string =>
    command.kind === 'up' ? `up ${command.ref}` : command.kind;
  return isLater && request.kind !== 'restart' && requestKey(request) !== requestKey(last.request);
}

/** Ends an entry. A scheduled batch runs unattended, so each entry that it fails to deploy opens an incident. */
export function withEnd(batch: BatchRecord, entry: BatchEntry, end: EntryEnd, record: TargetRecord | null): BatchEntry {
  const isMissed = batch.schedule !== undefined && batch.cancelled === undefined && !endedWell(end);
  return isMissed ? { ...entry, end, missed: true, served: servedCommits(record) } : { ...entry, end };
}

/** Clears `missed`, and so closes the incident, once the batch is cancelled or the target serves something else. */
function acknowledge(batch: BatchRecord, entry: BatchEntry, { record }: EntryEvidence): BatchEntry {
  const { missed, ...rest } = entry;
  if (missed === undefined) return entry;
  return batch.cancelled !== undefined || servedCommits(record).join() !== entry.served?.join() ? rest : entry;
}
