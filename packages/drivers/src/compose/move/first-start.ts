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
  // Compose gives up at the first fault, while the engine may still start a second container.
  if (!found.ok || found.value.length > 1) return started;
  // After an interruption, a stop may have removed a container that ran. Docker gives one that never ran a start time
  // in the year 1.
  if (!signal.aborted && found.value.every(({ startedAtMs }) => startedAtMs <= 0))
    await updateLedger(placement, (ledger) => ({ ...ledger, mayHaveRun: false }));
  return started;
}
