// A program may migrate its data at its start although its plan has no migration. Such a version goes live only after
// a backup.
import { asking, consentTo, type Refusal, unanswered } from '@idunn/kernel';
import type { Deployable } from '../../records/replica.ts';
import type { TransactionRecord } from '../../records/transaction.ts';
import { servedCode } from '../data-version/version.ts';
import type { DeployEvidence } from '../steps/evidence.ts';
import { putsDataAtStake } from './questions.ts';

/** Whatever only brings a service back waits for no backup. */
export const guardOfData = (tx: TransactionRecord, e: DeployEvidence, subject: Deployable): { guardsData?: true } =>
  servedCode(e.target) !== undefined && putsDataAtStake(tx, e, subject) ? { guardsData: true } : {};

export function whyNotBackedUp({ request, target }: TransactionRecord, failure: Refusal | undefined): Refusal | null {
  if (failure === undefined || (request.kind === 'up' && request.withoutUndo)) return null;
  const { reason } = failure;
  const danger = `This version changes the tables of ${target} at its start, and no backup was taken. ${reason}`;
  const open = unanswered([{ consent: consentTo('no-undo'), danger }], 'accept' in request ? request.accept : []);
  return open.length === 0 ? null : asking(failure.code, open, { otherwise: failure.remedy });
}
