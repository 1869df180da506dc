import { type RecordReader, readRecord } from '../../core/records.ts';
import { recordedState } from './records.ts';
import { hostUnlessRemoved, type StateDrivers } from './state.ts';

/**
 * Closes the state of a target that is down and has nothing queued, so that its disk can be unmounted. `down` closes it
 * itself. A restore, a failed deployment and a new daemon open it again.
 */
export async function releaseIfDown(store: RecordReader, drivers: StateDrivers, target: string): Promise<void> {
  const record = await readRecord(store, 'target', target);
  if (record?.down === undefined || (record.admitted ?? record.stranded) !== null || record.queue.length > 0) return;
  const kept = await recordedState(store, target);
  if (kept !== null) await hostUnlessRemoved(drivers, kept.machine)?.upkeep.closeState(target, kept.state);
}
