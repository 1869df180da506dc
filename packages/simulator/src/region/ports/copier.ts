import { isPinned } from '@idunn/region';
import type { Copier, SimulatedMachine } from '../world/machine.ts';
import { LATEST_MS, wayMs } from './bucket.ts';

const COPY_EVERY_MS = 500;
const SETTLE_MS = 100;

/**
 * Starts a copier, which runs as long as the machine lists it. An upload in flight lands even if the copier stops,
 * sometimes much later.
 */
export function startCopier(machine: SimulatedMachine, service: string, stamp: number, tell: () => void): void {
  const { world, run } = machine;
  const copier: Copier = { stamp, sent: null, isFlushing: false, dueMs: 0, isAwaited: false };
  const { roundMs } = world.backgroundFaults;
  const isListed = (): boolean => machine.copiers.get(service) === copier;
  const scheduleNext = (): void => void machine.after(copier.isFlushing ? SETTLE_MS : COPY_EVERY_MS, uploadIfChanged);

  function uploadIfChanged(): void {
    if (!isListed()) return;
    const data = machine.dataOf(service);
    const untilMs = machine.wallMs();
    if (data === null || !world.reachesBucket(machine) || machine.faults['no-flush'] > 0) return scheduleNext();
    if (roundMs !== undefined && !copier.isFlushing && !copier.isAwaited && copier.sent !== null) {
      const claim = world.store.claims.get(service);
      if (claim !== undefined && isPinned(claim)) copier.dueMs = untilMs + COPY_EVERY_MS;
      if (untilMs < copier.dueMs) return scheduleNext();
    }
    Object.assign(copier, { dueMs: untilMs + (roundMs ?? 0), isAwaited: false });
    if (copier.sent?.data === data) {
      copier.sent = { ...copier.sent, untilMs };
      if (roundMs !== undefined) tell();
      return scheduleNext();
    }

    const upload = { position: world.nextPosition(), data, untilMs };
    const usualMs = world.dice.hits(world.backgroundFaults.late) ? world.dice.between(500, LATEST_MS) : wayMs(world);
    world.time.after(machine.faults['late-uploads'] > 0 ? LATEST_MS : usualMs, () => {
      world.store.upload(run, service, stamp, upload);
      if (!isListed()) return;
      const isFirst = copier.sent === null;
      copier.sent = upload;
      if (isFirst || roundMs !== undefined) tell();
      scheduleNext();
    });
  }

  machine.copiers.set(service, copier);
  machine.after(
    world.store.uploads(service, stamp).length === 0 ? world.backgroundFaults.firstCopyMs : SETTLE_MS,
    uploadIfChanged,
  );
}
