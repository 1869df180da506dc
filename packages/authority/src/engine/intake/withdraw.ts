import { type Mutation, moment, type Outcome, ok, refusal, refused } from '@idunn/kernel';
import { whyNotWithdrawn } from '../../decisions/operator/withdrawing.ts';
import { conclude, resultAbout } from '../../decisions/steps/decision.ts';
import { targetOf } from '../../model/replica-name.ts';
import type { OperationRecord } from '../../records/operation.ts';
import { expectIn } from '../../records/preconditions.ts';
import { askedEntry, requesterIn } from '../../records/requester.ts';
import type { TargetRecord } from '../../records/target.ts';
import type { TransactionRecord } from '../../records/transaction.ts';
import { applyPersist } from '../actor/apply.ts';
import type { OperationReceipt, TransactionResult, Withdrawal } from '../api.ts';
import { put, type Versioned } from '../journal.ts';
import { preconditionsOf } from './command-records.ts';
import { restoreDesired } from './desired.ts';
import { answerIfChanged, INTAKE_ATTEMPTS, type IntakeContext, receiptOf, repeated } from './intake.ts';
import { conditionsOf } from './preconditions.ts';
import { keepReceipt } from './receipts.ts';

export interface Withdrawn {
  readonly receipt: OperationReceipt;
  /** The record that holds the transaction: the target's, or one of its replicas'. */
  readonly target: string;
  /** The result if the transaction was still queued. `null` if it is running, in which case it now ends by itself. */
  readonly ended: TransactionResult | null;
}

/**
 * Cancels or expires a transaction. One compare-and-swap covers the receipt and the transaction, so the transaction
 * cannot pass its fence in between (I12).
 */
export async function withdraw(context: IntakeContext, command: Withdrawal): Promise<Outcome<Withdrawn>> {
  const { journal, ports } = context;
  const { operationId, kind, transaction } = command;
  const by = requesterIn(command);
  const request = { kind, transaction } as const;
  for (let attempt = 0; attempt < INTAKE_ATTEMPTS; attempt += 1) {
    const earlier = await journal.read('operation', operationId);
    if (earlier !== null) {
      const again = repeated(earlier, { ...command, target: earlier.value.target, request });
      return again.ok ? ok({ receipt: again.value, target: earlier.value.target, ended: null }) : again;
    }

    const stored = await journal.read('transaction', transaction);
    if (stored === null) return refused(refusal('transaction-unknown', `nothing is in progress for ${transaction}`));
    const { target } = stored.value;
    if (command.expect !== undefined) {
      const answer = await answerIfChanged(journal, command.expect, { ...command, target, request });
      if (answer !== null) return answer.ok ? ok({ receipt: answer.value, target, ended: null }) : answer;
    }
    const record = await journal.read('target', target);
    const why = whyNotWithdrawn(stored.value, kind, record?.value);
    if (why !== null) return refused(why);
    const receipts = await keepReceipt(journal, { target, operationId }, ports.clock.wallMs());
    if (!receipts.ok) return receipts;

    const now = moment(ports.clock);
    const withdrawal = { kind, operation: operationId, ...by, at: now };
    const dequeued = cancelIfQueued({ ...stored.value, withdrawal }, record, now);
    const restored = dequeued === null ? [] : await restoreDesired(journal, dequeued.tx);
    const operation: OperationRecord = {
      schema: 'idunn.operation/v1',
      operation: operationId,
      target,
      ...by,
      request,
      ...preconditionsOf(command, restored.length > 0),
      transaction,
      ahead: [],
      at: now,
    };
    const withdrawn = dequeued?.tx ?? { ...stored.value, withdrawal };

    const mutations: Mutation[] = [
      put('operation', operationId, operation, 'absent'),
      put('transaction', transaction, withdrawn, stored.generation),
      ...receipts.value,
      ...restored,
      ...(dequeued === null || record === null ? [] : [put('target', target, dequeued.target, record.generation)]),
    ];
    const body = { transaction, operation: operationId, request, ...expectIn(command) };
    const accepted = askedEntry(by, { kind: 'command.accepted', subject: target, atMs: now.wallMs, body });
    const conditions = conditionsOf(command, 'desired', targetOf(target));
    const result = await journal.commit(mutations, [accepted, ...(dequeued?.history ?? [])], conditions);
    if (result.kind === 'unknown') return refused(refusal('intake-uncertain', result.because));
    if (result.kind === 'committed') {
      const receipt = receiptOf(operation, result.generations[0] ?? result.stateVersion, false);
      return ok({ receipt, target, ended: dequeued?.tx.result ?? null });
    }
  }
  return refused(refusal('intake-uncertain', `The command ${operationId} met ${INTAKE_ATTEMPTS} conflicts.`));
}

/** Removes a transaction that has not started from the queue, in the same commit. Returns `null` if it is running. */
function cancelIfQueued(
  tx: TransactionRecord & { readonly withdrawal: object },
  record: Versioned<TargetRecord> | null,
  now: OperationRecord['at'],
): ReturnType<typeof applyPersist> | null {
  if (record === null || tx.state.phase !== 'queued' || record.value.queue[0] === tx.id) return null;
  const why = refusal('cancelled-by-operator', `${tx.withdrawal.actor} cancelled it in the queue.`);
  const decision = conclude({ phase: 'complete' }, 'cancelled', resultAbout(record.value.admitted, why));
  return applyPersist(tx, record.value, decision, now);
}
