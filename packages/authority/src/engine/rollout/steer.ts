import { type Mutation, moment, type Outcome, ok, type Refusal, refusal, refused } from '@idunn/kernel';
import { whyNotWithdrawn } from '../../decisions/operator/withdrawing.ts';
import { changeEntry, changeNote } from '../../decisions/rollout/changes.ts';
import { steered } from '../../decisions/rollout/steering.ts';
import type { OperationRecord } from '../../records/operation.ts';
import { expectIn } from '../../records/preconditions.ts';
import { askedEntry, requesterIn } from '../../records/requester.ts';
import type { RolloutRecord, SteerRequest } from '../../records/rollout.ts';
import { isInStages, type TransactionRecord } from '../../records/transaction.ts';
import type { EngineCore } from '../core.ts';
import { preconditionsOf } from '../intake/command-records.ts';
import { INTAKE_ATTEMPTS, repeated } from '../intake/intake.ts';
import { conditionsOf, whyChanged } from '../intake/preconditions.ts';
import { keepReceipt } from '../intake/receipts.ts';
import { put, type Versioned } from '../journal.ts';
import { isoAt } from '../show.ts';
import type { Steering, SteeringReceipt } from './rollouts-api.ts';

/**
 * Records an operator's command for a rollout. One commit writes the receipt, the rollout and its history. It also
 * rewrites the transaction, so that a step which the engine decided before this command cannot commit after it (I12).
 */
export async function steer(core: EngineCore, command: Steering): Promise<Outcome<SteeringReceipt>> {
  const { journal, ports } = core;
  const { operationId, target, verb, revision } = command;
  const by = requesterIn(command);
  const request: SteerRequest = {
    kind: 'rollout',
    verb,
    ...(verb === 'advance' && command.all === true ? { all: true } : {}),
    ...(verb === 'advance' && command.split !== undefined ? { split: command.split } : {}),
    ...(revision === undefined ? {} : { revision }),
  };

  for (let attempt = 0; attempt < INTAKE_ATTEMPTS; attempt += 1) {
    const firstInQueue = (await journal.read('target', target))?.value.queue[0];
    const tx = firstInQueue === undefined ? null : await journal.read('transaction', firstInQueue);
    const rollout = firstInQueue === undefined ? null : await journal.read('rollout', firstInQueue);
    const receipts = await keepReceipt(journal, command, ports.clock.wallMs());
    const stale = command.expect && (await whyChanged(journal, command.expect, 'desired', target));
    // Read the receipt last. If this command was sent twice at once, the reads above may show its own effects.
    const existing = await journal.read('operation', operationId);
    if (existing !== null) {
      const repetition = repeated(existing, { ...command, request });
      return repetition.ok ? ok(receiptOf(existing, verb, true)) : repetition;
    }

    if (!receipts.ok) return receipts;
    if (stale) return refused(stale);
    if (tx?.value.request.kind !== 'up') return refused(refusal('no-rollout', `No rollout of ${target} is under way.`));
    const why = whyNotSteered(tx.value, rollout, request);
    if (why !== null) return refused(why);

    const at = moment(ports.clock);
    const order = { ...request, by: by.actor, operation: operationId, reason: by.reason };
    const next = verb === 'abort' || rollout === null ? null : steered(rollout.value, { ...order, verb }, at);
    if (next?.ok === false) return next;
    const changed = next === null || next.value === rollout?.value ? null : next.value;

    const transaction = tx.value.id;
    const operation: OperationRecord = {
      schema: 'idunn.operation/v1',
      operation: operationId,
      target,
      ...by,
      request,
      transaction,
      ahead: [],
      at,
      ...preconditionsOf(command, false),
    };
    const withdrawal = verb === 'abort' ? { kind: 'cancel' as const, operation: operationId, ...by, at } : null;
    const mutations: Mutation[] = [
      put('operation', operationId, operation, 'absent'),
      put('transaction', transaction, { ...tx.value, withdrawal }, tx.generation),
      ...receipts.value,
      ...(changed === null ? [] : [put('rollout', transaction, changed)]),
    ];

    const body = { transaction, operation: operationId, request, ...expectIn(command) };
    const accepted = { kind: 'command.accepted', body };
    const isNews = changed !== null && verb !== 'advance';
    const lines = [accepted, ...(isNews ? [changeEntry(changed)] : [])];
    const history = lines.map((line) => askedEntry(by, { ...line, subject: target, atMs: at.wallMs }));
    const result = await journal.commit(mutations, history, conditionsOf(command, 'desired', target));
    if (result.kind === 'unknown') return refused(refusal('intake-uncertain', result.because));
    if (result.kind === 'conflict') continue;
    if (isNews) {
      core.emit({ event: 'progress', at: isoAt(at), target, transaction, step: 'rollout', text: changeNote(changed) });
    }
    return ok(receiptOf({ value: operation, generation: result.generations[0] ?? result.stateVersion }, verb, false));
  }
  return refused(refusal('intake-uncertain', `The command ${operationId} met ${INTAKE_ATTEMPTS} conflicts.`));
}

function whyNotSteered(
  tx: TransactionRecord,
  rollout: Versioned<RolloutRecord> | null,
  { verb, revision }: SteerRequest,
): Refusal | null {
  const current = rollout?.generation ?? 0;
  if (revision !== undefined && revision !== current) {
    return refusal('state-changed', `The rollout's revision is ${current}, not ${revision}. Nothing was done.`);
  }
  // Refuse an abort once the further replicas are switching. An abort promises the old build back, but a cancel would
  // then leave both builds serving.
  const isPromoted = rollout !== null && tx.state.phase === 'scaling';
  if (verb === 'abort' && !isPromoted) return whyNotWithdrawn(tx, 'cancel');
  if (rollout === null) return refusal('no-rollout', `${tx.id} of ${tx.target} is in no stage of a rollout.`);
  if (isInStages(tx) && tx.withdrawal === null) return null;
  const isEnding = tx.withdrawal !== null || 'why' in tx.state;
  return refusal('rollout-cannot-steer', `The rollout of ${tx.target} is being ${isEnding ? 'aborted' : 'promoted'}.`);
}

const receiptOf = ({ value, generation }: Versioned<OperationRecord>, verb: Steering['verb'], isRepeat: boolean) => ({
  operationId: value.operation,
  target: value.target,
  verb,
  transaction: value.transaction,
  repeated: isRepeat,
  stateVersion: generation,
});
