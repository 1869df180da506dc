import type { SqliteLease } from '@idunn/drivers';
import { type RecordReader, readRecord } from '../records.ts';
import { recordedState } from './records.ts';

/** Closes the state of a target that is down and has nothing queued, so that its disk can be unmounted. */
export async function releaseIfDown(
  store: RecordReader,
  lease: Pick<SqliteLease, 'release'>,
  target: string,
): Promise<void> {
  const record = await readRecord(store, 'target', target);
  if (record?.down === undefined || (record.admitted ?? record.stranded) !== null || record.queue.length > 0) return;
  const state = await recordedState(store, target);
  if (state !== null) await lease.release(state);
}
