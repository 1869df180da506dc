// Says which running jobs a command interrupts. It waits for those within a bound, and then names them.

import { containersOf, snapshotFindings } from '@idunn/config';
import { lastServed } from '../../records/target.ts';
import type { TransactionRecord } from '../../records/transaction.ts';
import { isPast, nextLookMs } from '../steps/deadline.ts';
import { selfEndingWait } from '../steps/decision.ts';
import { type EffectKind } from '../steps/effects.ts';
import { type DeployEvidence, planOf } from '../steps/evidence.ts';
import type { Steps } from '../steps/steps.ts';

export const JOB_WAIT_MS = 30_000;
/** The wait begins after these. Other results expire and are read again, so they would prolong it for ever. */
const PREPARATIONS: ReadonlySet<EffectKind> = new Set(['seal', 'rehearse-migration', 'replay', 'verify-backup']);

/** The running jobs, except those in a container that the deployment leaves running. */
export function interruptedJobs({ migration }: Pick<TransactionRecord, 'migration'>, e: DeployEvidence): string[] {
  const { runningJobs = [] } = e;
  const live = runningJobs.length === 0 ? null : lastServed(e.target);
  const replaced = migration?.keepsUnchanged ? snapshotFindings(migration)?.replaced : undefined;
  const staying = (live && replaced ? containersOf(planOf(e, live.plan).launch) : []).filter(
    ({ name, role }) => role !== 'one-off' && !replaced?.includes(name),
  );
  return runningJobs.flatMap(({ job, processType }) => (staying.some(({ name }) => name === processType) ? [] : job));
}

/**
 * Gives those jobs time to finish while the service still serves, because an interrupted run is repeated. A recipe's
 * jobs are part of its release, and are replaced with it.
 */
export function* awaitJobs(tx: TransactionRecord, e: DeployEvidence): Steps {
  const interrupted = interruptedJobs(tx, e);
  const awaited = e.runningJobs?.find(({ job, processType }) => processType && interrupted.includes(job));
  if (awaited === undefined) return;
  const prepared = Object.values(e.answers).filter(({ effect }) => PREPARATIONS.has(effect.kind));
  const readyAtMs = Math.max(tx.clock.startedAt.monotonicMs, ...prepared.map(({ atMs }) => atMs));
  const untilMs = readyAtMs + JOB_WAIT_MS;
  if (isPast(e, untilMs)) return;
  yield selfEndingWait(`the job ${awaited.job} to finish`, 'it ends by itself', { untilMs, wakeAtMs: nextLookMs(e) });
}

export const interruptionWarnings = (tx: TransactionRecord, e: DeployEvidence): string[] =>
  interruptedJobs(tx, e).map((job) => `The job ${job} was still running. Idunn ends it, and then runs it again.`);
