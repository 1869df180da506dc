import type { Moment } from '@idunn/kernel';
import type { Persist } from '../../decisions/steps/decision.ts';
import { requesterIn } from '../../records/requester.ts';
import type { AppliedDecision } from '../actor/apply.ts';
import type { Journal } from '../journal.ts';
import { type CommandRecords, commandRecords } from './command-records.ts';
import { restoreDesired, withReplacedDesired } from './desired.ts';
import { keepReceipt } from './receipts.ts';

/** What a decision's commit writes for other commands: for the deployment that follows, or for the one before. */
export async function consequencesOf(
  journal: Journal,
  { followedBy, result }: Persist,
  applied: AppliedDecision,
  now: Moment,
): Promise<Pick<CommandRecords, 'mutations' | 'history'>> {
  if (followedBy) return followUpRecords(journal, applied, followedBy, now);
  return { mutations: result === undefined ? [] : await restoreDesired(journal, applied.tx), history: [] };
}

/** The records of the deployment that follows a restore. The commit that ends the restore writes them (I12). */
async function followUpRecords(
  journal: Journal,
  { tx, target }: AppliedDecision,
  { transaction, ref }: NonNullable<Persist['followedBy']>,
  now: Moment,
): Promise<Pick<CommandRecords, 'mutations' | 'history'>> {
  const command = { kind: 'up', ref, target: tx.target, operationId: transaction, ...requesterIn(tx) } as const;
  const { mutations, history } = commandRecords(command, { transaction, machine: target.machine, ahead: [], now });
  const receipts = await keepReceipt(journal, command, now.wallMs);
  // A command that was given during the restore runs after this deployment, so its desired state stays.
  const desired = await journal.read('desired', tx.target);
  const last = desired && (await journal.read('operation', desired.value.operation));
  const isOvertaken = last !== null && target.queue.includes(last.value.transaction);
  const own = mutations.filter(({ key }) => key.kind !== 'desired' || !isOvertaken);
  return {
    mutations: [...(await withReplacedDesired(journal, command, own)), ...(receipts.ok ? receipts.value : [])],
    history,
  };
}
