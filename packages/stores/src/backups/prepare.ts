import { join } from 'node:path';
import type { LaunchContract, StateContract } from '@idunn/config';
import { messageOf, type Outcome, ok, refusal, refused } from '@idunn/kernel';
import { removeTree } from '@idunn/kernel/ownership';
import { restingRange } from '@idunn/system/user/id-range';
import { makeCopy } from '../copy/make-copy.ts';
import { listingIn, notCopied } from '../store/root-snapshot.ts';
import { fileStores } from './parts/scan.ts';
import { runArchiver } from './run-archiver.ts';
import type { Scratch } from './scratch.ts';

export interface PrepareRequest {
  /** Names the scratch directory and the new part. */
  readonly id: string;
  readonly target: string;
  readonly state: StateContract;
  readonly launch: LaunchContract;
  /** The directory of the shared parts. */
  readonly shared: string;
}

/** Packs the plain files that no shared part holds yet, while the program runs. The next backup then skips them. */
export async function prepareParts(
  scratch: Scratch,
  { id, target, state, launch, shared }: PrepareRequest,
  signal: AbortSignal,
): Promise<Outcome<unknown>> {
  const stores = fileStores(state.stores);
  if (stores.length === 0) return ok(null);
  try {
    if (state.backupInParts !== true) return await removeTree(shared).then(() => ok(null));
    const orders = {
      state: { ...state, range: restingRange(launch, state.root) },
      shared,
      work: await scratch.begin(id),
    };
    const context = scratch.contextOf(id, signal);
    const planned = await runArchiver({ kind: 'plan-part', ...orders }, context);
    if (!planned.ok || planned.value !== 'changed') return planned;
    const copy = join(orders.work, 'copy', 'state');
    const how = { limitBytes: Number.MAX_SAFE_INTEGER, isKept: true, only: await listingIn(orders.work) };
    const copied = await makeCopy({ state: { ...state, stores }, launch, ...how }, copy, context);
    if (copied.kind !== 'copied') return notCopied(target, copied, copy);
    return await runArchiver({ kind: 'pack-part', ...orders, copy, name: `${id}.tar.gz` }, context);
  } catch (error) {
    return refused(refusal('backup-failed', `The files of ${target} could not be backed up: ${messageOf(error)}.`));
  } finally {
    await scratch.end(id);
  }
}
