import { type Plan, traitsOf } from '@idunn/config';
import { refusal } from '@idunn/kernel';
import type { TransactionRecord } from '../../records/transaction.ts';
import { nextLookMs, plannedUntilMs } from '../steps/deadline.ts';
import { wait } from '../steps/decision.ts';
import type { DeployEvidence } from '../steps/evidence.ts';
import { type FallibleSteps, fail } from '../steps/steps.ts';

/**
 * Refuses a start on a new, empty database unless the operator passed `--new-state`. A service that has served without
 * a database server may have its data elsewhere.
 */
export function* passFirstDatabase(tx: TransactionRecord, e: DeployEvidence, { state, target }: Plan): FallibleSteps {
  if (!traitsOf(state).hasServer || (tx.request.kind === 'up' && tx.request.newState === true)) return;
  if (e.rows.kind === 'unknown') {
    const untilMs = plannedUntilMs(tx, e);
    yield wait(`the database of ${target}: ${e.rows.because}`, 'idunn doctor', { untilMs, wakeAtMs: nextLookMs(e) });
  }
  if (e.rows.kind === 'seen' && Object.values(e.rows.value).some(({ epoch }) => epoch > 0)) return;
  const remedy =
    `To bring its data, run idunn down ${target}, dump the old database with its own tool, and run ` +
    `idunn restore ${target} --from FILE && idunn up ${target}. To start empty, run idunn up ${target} --new-state.`;
  yield fail(refusal('postgres-empty', `${target} would now start on a new, empty database.`, { remedy }));
}
