import type { Concern } from '../../decisions/restart/restart-steps.ts';
import type { IncidentCode } from '../../model/incident-code.ts';
import type { TargetRecord } from '../../records/target.ts';
import type { TransactionRun } from '../actor/transaction-run.ts';
import type { Causes } from './incident-tracker.ts';

/** A target's incident causes: Idunn's own faults, continuity's concerns and stuck transactions. */
export function causesOf(
  faults: ReadonlyMap<IncidentCode, string>,
  concerns: readonly Concern[],
  runs: Iterable<Pick<TransactionRun, 'tx' | 'waiting'>>,
  { cut, abortedRollout, addedFiles }: Pick<TargetRecord, 'cut' | 'abortedRollout' | 'addedFiles'> = {},
): Causes {
  const causes = new Map(faults);
  if (cut?.why !== undefined) causes.set('operator-required', `${cut.why.reason} ${cut.why.remedy}`);
  if (abortedRollout !== undefined) causes.set('rollout-aborted', abortedRollout);
  if (addedFiles !== undefined) causes.set('release-files-added', addedFiles);
  for (const { code, detail } of concerns) causes.set(code, detail);
  for (const { tx, waiting } of runs) {
    if (waiting?.wait.incident !== undefined) {
      causes.set(waiting.wait.incident, `${tx.id} waits on ${waiting.wait.what}`);
    }
    if ('stuck' in tx.state && tx.state.stuck !== null) {
      causes.set('operator-required', `${tx.id}: ${tx.state.stuck.reason} ${tx.state.stuck.remedy}`);
    }
  }
  return causes;
}
