// A program may migrate its data at its start although its plan has no migration. Such a version goes live only after
// a backup. Idunn does not restore that by itself, because the old version has written since.
import { asking, consentTo, type Refusal, unanswered } from '@idunn/kernel';
import type { Deployable } from '../../records/replica.ts';
import type { TransactionRecord } from '../../records/transaction.ts';
import { servedCode } from '../data-version/version.ts';
import type { DeployEvidence } from '../steps/evidence.ts';
import { putsDataAtStake } from './questions.ts';

/** Whatever only brings a service back waits for no backup. */
export const guardOfData = (tx: TransactionRecord, e: DeployEvidence, subject: Deployable): { guardsData?: true } =>
  servedCode(e.target) !== undefined && putsDataAtStake(tx, e, subject) ? { guardsData: true } : {};

export function whyNotBackedUp(tx: TransactionRecord, failure: Refusal | undefined): Refusal | null {
  if (failure === undefined) return null;
  const { code, reason, remedy } = failure;
  const danger = `This version changes the tables of ${tx.target} at its start, and no backup was taken. ${reason}`;
  return askNoUndo(tx, danger, { code, remedy });
}

/** After a failed start, the old version returns on the changed tables. That is safe unless a change breaks it. */
export function whyNoWayBack(tx: TransactionRecord, breaksOld: readonly string[] | undefined): Refusal | null {
  if (breaksOld === undefined) return null;
  const danger =
    `This version changes the tables of ${tx.target} at its start: ${breaksOld.join('; ')}. ` +
    'If it then fails, the old version would return on tables that it may not work with.';
  const remedy = 'Set backup_on_deploy = true under [state] of the binding. Idunn then undoes a failed start.';
  return askNoUndo(tx, danger, { code: 'migration-not-permitted', remedy });
}

function askNoUndo(
  { request }: TransactionRecord,
  danger: string,
  { code, remedy }: Pick<Refusal, 'code' | 'remedy'>,
): Refusal | null {
  if (request.kind === 'up' && request.withoutUndo) return null;
  const open = unanswered([{ consent: consentTo('no-undo'), danger }], 'accept' in request ? request.accept : []);
  return open.length === 0 ? null : asking(code, open, { otherwise: remedy });
}
