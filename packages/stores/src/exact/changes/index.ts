import { type CopyContext, runProgram } from '@idunn/kernel/helper';
import type { AppliedChanges, ApplyOrders, CutChanges, CutOrders, WorkerOrders } from './orders.ts';

export { HEADER_BYTES, type ListHeader, packsOfList, readHeader } from './format.ts';
export {
  type AppliedChanges,
  type ApplyOrders,
  type CutChanges,
  type CutOrders,
  catalogIn,
  inboxIn,
  type ListPosition,
  listFileName,
  type OutgoingFile,
  outboxIn,
  packFileName,
  parseFileName,
  RECEIVER_SPARE_BYTES,
  treeIn,
} from './orders.ts';
export type { SnapshotRequest, Snapshots, TreeSnapshot } from './snapshots.ts';

const WORKER = new URL(import.meta.url.endsWith('.ts') ? './worker.ts' : './worker.js', import.meta.url);
/** The time limit of one call, as for a step of a backup. It may have to read all the data. */
const LIMIT_MS = 6 * 3_600_000;
const ANSWER_CHARACTERS = 1_024 ** 2;

export type ChangesContext = Pick<CopyContext, 'timers' | 'signal'>;

/** Runs a process of its own, so that the caller's event loop never waits for a disk. Throws if that fails. */
async function run<Answer extends { readonly kind: 'cut' | 'applied' }>(
  orders: WorkerOrders,
  context: ChangesContext,
): Promise<Answer> {
  const how = { ...context, activation: 'changes', limitMs: LIMIT_MS, answerLimit: ANSWER_CHARACTERS };
  const answer = await runProgram<Answer>(WORKER, { ...orders, caller: process.pid }, how);
  context.signal.throwIfAborted();
  if ('because' in answer) throw new Error(answer.because);
  return answer;
}

/** Writes what has changed in a tree since the last call into packs and a list. */
export const cutChanges = (orders: CutOrders, context: ChangesContext): Promise<CutChanges> =>
  run({ ...orders, kind: 'cut' }, context);

/** Applies the lists and packs in the inbox to the received tree. */
export const applyChanges = (orders: ApplyOrders, context: ChangesContext): Promise<AppliedChanges> =>
  run({ ...orders, kind: 'apply' }, context);
