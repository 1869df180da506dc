// A command sets the desired state when it is accepted. If it then comes to nothing, the earlier state returns.

import type { Mutation } from '@idunn/kernel';
import type { DesiredRecord } from '../../records/target.ts';
import type { TransactionRecord } from '../../records/transaction.ts';
import { type Journal, put } from '../journal.ts';
import { endsTarget } from './command-records.ts';

/**
 * Whether a command has ended, and no longer says what is wanted. A deployment that only failed still does, and the
 * status shows its failure. A stop that got stuck does too.
 */
function isVoid({ request, result }: TransactionRecord): boolean {
  if (result === null) return false;
  if (result.outcome === 'cancelled' || result.refusal?.code === 'state-changed') return true;
  return endsTarget(request) && (result.outcome === 'rejected' || result.outcome === 'aborted');
}

/**
 * Adds the desired state that a command's writes replace, if they do. Each writer of that state also writes the
 * target's record, so the commit's condition on that record covers this read.
 */
export async function withReplacedDesired(
  journal: Journal,
  { target, operationId }: { readonly target: string; readonly operationId: string },
  mutations: readonly Mutation[],
): Promise<readonly Mutation[]> {
  if (!mutations.some(({ key }) => key.kind === 'desired')) return mutations;
  const replaced = (await journal.read('desired', target))?.value ?? null;
  return [
    ...mutations,
    put('replaced-desired', operationId, { schema: 'idunn.replaced-desired/v1', target, replaced }),
  ];
}

/** The write that takes a void command's desired state back, for the commit that gives it its result. */
export async function restoreDesired(journal: Journal, tx: TransactionRecord): Promise<readonly Mutation[]> {
  const current = isVoid(tx) ? await journal.read('desired', tx.target) : null;
  if (current === null || current.value.operation !== tx.operation) return [];
  const earlier = await desiredBefore(journal, tx.operation);
  return earlier === undefined ? [] : [put('desired', tx.target, earlier, current.generation)];
}

/** Skips the commands that became void while a later one waited. `undefined` if an older daemon kept no record. */
async function desiredBefore(journal: Journal, operationId: string): Promise<DesiredRecord | null | undefined> {
  const replaced = (await journal.read('replaced-desired', operationId))?.value.replaced;
  const operation = replaced && (await journal.read('operation', replaced.operation))?.value;
  const tx = operation && (await journal.read('transaction', operation.transaction))?.value;
  return tx && isVoid(tx) ? desiredBefore(journal, tx.operation) : replaced;
}
