// Records whether a container has run on data that was taken over. Until one has, the old project may return (C5).
import type { Outcome } from '@idunn/kernel';
import type { ProjectPlacement } from '../names.ts';
import { containersOf, type WithEngine } from '../run/engine-api.ts';
import { readLedger, updateLedger } from '../run/stored.ts';

/** Records that a container may run, and then calls `start` (I6). Undoes the record if nothing can have started. */
export async function recordingFirstStart<T>(
  context: WithEngine,
  placement: ProjectPlacement,
  signal: AbortSignal,
  start: () => Promise<Outcome<T>>,
): Promise<Outcome<T>> {
  const { movedFrom, mayHaveRun } = await readLedger(placement);
  if (placement.isCopy || movedFrom === undefined || mayHaveRun) return start();
  await updateLedger(placement, (ledger) => ({ ...ledger, mayHaveRun: true }));
  const started = await start();
  if (started.ok || started.refusal.code !== 'compose-container-failed') return started;
  const found = await containersOf(context, placement.name);
  // Keep the record if there are several containers: Docker may still start another after Compose has given up.
  if (!found.ok || found.value.length > 1) return started;
  // Keep the record after an interruption too, because a stop may have removed a container that ran. A container that
  // never ran has a start time in the year 1, which is negative here.
  if (!signal.aborted && found.value.every(({ startedAtMs }) => startedAtMs <= 0))
    await updateLedger(placement, (ledger) => ({ ...ledger, mayHaveRun: false }));
  return started;
}
