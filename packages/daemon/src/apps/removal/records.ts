import { lastServed } from '@idunn/authority';
import { type Plan, type StateContract, withoutServer } from '@idunn/config';
import { listRecords, type RecordReader, readRecord, readServicePlan } from '../../core/records.ts';

/** Whether a target is removed or being removed. A removed target leaves only its commands' receipts. */
export async function isRemoved(store: RecordReader, target: string): Promise<boolean> {
  const record = await readRecord(store, 'target', target);
  if (record === null) return (await readRecord(store, 'receipts', target)) !== null;
  const head = record.queue[0];
  return head !== undefined && (await readRecord(store, 'transaction', head))?.state.phase === 'removing';
}

export interface RecordedState {
  readonly state: StateContract;
  readonly machine: string;
}

export async function recordedState(store: RecordReader, target: string): Promise<RecordedState | null> {
  const plan = await recordedPlan(store, target);
  return plan?.state ? { state: plan.state, machine: plan.machine } : null;
}

/**
 * The state that a removal may delete. For a service that was restored elsewhere, that excludes its server database: a
 * server from `idunn add` is down for good, and any other server may now serve the new machine.
 */
export function deletablePart(recorded: RecordedState | null, isRestoredElsewhere: boolean): RecordedState | null {
  if (recorded === null || !isRestoredElsewhere) return recorded;
  return { ...recorded, state: withoutServer(recorded.state) };
}

/** The plan of the release that served last, else of the newest one that was sealed. It needs no binding. */
export async function recordedPlan(store: RecordReader, target: string): Promise<Plan | null> {
  const record = await readRecord(store, 'target', target);
  if (record === null) return null;
  const newest = async () =>
    (await listRecords(store, 'incarnation', target)).toSorted((a, b) => a.sealedAt.wallMs - b.sealedAt.wallMs).at(-1);
  const served = lastServed(record);
  const digest = (served ?? (await newest()))?.plan;
  const plan = digest === undefined ? null : await readServicePlan(store, digest);
  // The state that a move left behind must not be deleted: a removal backs up only the one on the new machine.
  return served !== null || plan?.machine === record.machine ? plan : null;
}
