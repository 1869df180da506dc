import type { BatchRecord, TransactionRecord } from '@idunn/authority';
import type { World } from '../world/world.ts';
import type { Violation } from './types.ts';

const SUCCESS: ReadonlySet<string | undefined> = new Set(['admitted', 'unchanged', 'done']);

/**
 * Checks each batch, as first stored, against the transactions stored after it. The batch's own progress is trusted
 * only to show that it has ended.
 */
export function batches(world: World): readonly Violation[] {
  const firstStored = new Map<string, BatchRecord>();
  const latest = new Map<string, BatchRecord>();
  const transactions = new Map<string, TransactionRecord>();
  const violations: Violation[] = [];
  const ofBatch = ({ operation }: BatchRecord): TransactionRecord[] =>
    [...transactions.values()].filter((tx) => tx.operation.startsWith(`${operation}:`));

  /** Maps each possible fault of a write of `tx` to whether it applies. `before` is unset for the first write. */
  function faultsOf(batch: BatchRecord, tx: TransactionRecord, before: TransactionRecord | undefined) {
    const { schedule, entries, parallel } = batch;
    const others = ofBatch(batch);
    const hasSucceeded = (target: string): boolean =>
      others.some((sibling) => sibling.target === target && SUCCESS.has(sibling.result?.outcome));
    const isLate = schedule !== undefined && tx.since.wallMs > schedule.dueMs + schedule.latenessMs + SLACK_MS;
    if (before !== undefined)
      return { 'began its handover too late': isLate && before.state.phase === 'warming' && 'passage' in tx.state };

    const isNewer = (other: TransactionRecord): boolean =>
      other.target === tx.target &&
      other.intakeAt.monotonicMs > batch.at.monotonicMs &&
      other.request.kind === 'up' &&
      !others.includes(other) &&
      (other.result === null || other.result.outcome === 'admitted');
    return {
      'went before its providers':
        entries.find(({ target }) => target === tx.target)?.after.every(hasSucceeded) !== true,
      'was submitted twice': others.some(({ target }) => target === tx.target),
      'went over the limit': others.filter(({ result }) => result === null).length >= parallel,
      'went before its time': others.length === 0 && tx.intakeAt.wallMs < (schedule?.dueMs ?? 0),
      'was submitted after a cancel': latest.get(batch.id)?.cancelled !== undefined,
      'undid a newer deployment': [...transactions.values()].some(isNewer),
    };
  }

  for (const { atMs, mutations } of world.ledger.of('durable')) {
    for (const { key, next } of mutations.filter((mutation) => mutation.next !== null)) {
      if (key.kind === 'batch') {
        latest.set(key.id, next as unknown as BatchRecord);
        if (!firstStored.has(key.id)) firstStored.set(key.id, next as unknown as BatchRecord);
      }
      if (key.kind !== 'transaction' || firstStored.size === 0) continue;
      const tx = next as unknown as TransactionRecord;
      const batch = [...firstStored.values()].find(({ operation }) => tx.operation.startsWith(`${operation}:`));
      for (const [what, isViolated] of Object.entries(
        batch === undefined ? {} : faultsOf(batch, tx, transactions.get(tx.id)),
      )) {
        if (isViolated) violations.push({ of: 'batch', atMs, detail: `${tx.target} ${what}` });
      }
      transactions.set(tx.id, tx);
    }
  }

  for (const batch of latest.values()) {
    const isOver = batch.endedAt !== undefined && ofBatch(batch).every(({ result }) => result !== null);
    if (!isOver) violations.push({ of: 'batch', atMs: world.time.nowMs, detail: `${batch.title} did not end` });
  }
  return violations;
}

/** The extra time allowed after a batch's deadline, because a cancellation takes a few turns of the record store. */
const SLACK_MS = 100;
