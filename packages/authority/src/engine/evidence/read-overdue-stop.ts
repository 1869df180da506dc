import { moment } from '@idunn/kernel';
import { PATIENCE_MS, sinceMs } from '../../decisions/steps/deadline.ts';
import { type DeployEvidence, NOT_READ } from '../../decisions/steps/evidence.ts';
import type { TargetRecord } from '../../records/target.ts';
import type { RunReadings, TransactionRun } from '../actor/transaction-run.ts';
import type { EngineCore } from '../core.ts';

/** Whether the run waits for a store or a database server, which may be lost for good. */
export const awaitsStore = ({ effects }: TransactionRun, { rows }: RunReadings): boolean =>
  (rows.kind !== 'seen' && rows !== NOT_READ) ||
  Object.values(effects.answers).some(
    ({ effect, outcome }) => (effect.kind === 'lock-out' || effect.kind === 'replace-state') && !outcome.ok,
  );

/** Finds the other commands that stop every process, and that have waited for the target for too long. */
export async function readOverdueStop(
  { journal, ports }: EngineCore,
  { tx }: TransactionRun,
  { queue }: TargetRecord,
): Promise<DeployEvidence['overdueStop']> {
  let found: DeployEvidence['overdueStop'];
  for (const id of queue.filter((other) => other !== tx.id)) {
    const queued = (await journal.read('transaction', id))?.value;
    if (queued === undefined || (sinceMs(queued.intakeAt, moment(ports.clock)) ?? PATIENCE_MS) < PATIENCE_MS) continue;
    const { request } = queued;
    if (request.kind === 'restore' || (request.kind === 'remove' && request.deleteState)) return 'drops-state';
    if (request.kind === 'down' || request.kind === 'remove') found = 'keeps-state';
  }
  return found;
}
