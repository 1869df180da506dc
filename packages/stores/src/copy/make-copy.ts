import { stat } from 'node:fs/promises';
import { dirname } from 'node:path';
import { hasOwnUser, type LaunchContract, type StateContract } from '@idunn/config';
import type { CopyContext } from '@idunn/kernel/helper';
import { removeTree } from '@idunn/kernel/ownership';
import { chooseUser, giveTo, letPass, takeBack } from '@idunn/system';
import { makeDirectory } from '@idunn/system/files';
import { RESTING, restingRange } from '@idunn/system/user/id-range';
import type { CopyAnswer, CopyOrders } from './copy-orders.ts';
import { runCopier } from './run-copier.ts';

export interface CopyRequest extends Pick<CopyOrders, 'limitBytes' | 'isKept' | 'trial' | 'only'> {
  readonly state: StateContract;
  readonly launch: LaunchContract;
}

/**
 * Copies the state as the user that owns it. Root copies only what no user of the target can read: before the first
 * grant, and while the program is down. Afterwards the copy's parent directory is private again.
 */
export async function makeCopy(
  { state, launch, ...how }: CopyRequest,
  to: string,
  context: CopyContext,
): Promise<CopyAnswer> {
  // A state in PostgreSQL may have no files, and then needs no copier.
  if (state.stores.length === 0) return makeDirectory(to).then(() => ({ kind: 'copied', bytes: 0 }));
  const orders = { from: state.root, to, stores: state.stores, carriesLease: state.lease !== 'file', ...how };
  const above = dirname(to);
  await makeDirectory(above);
  if (!hasOwnUser(launch)) return runCopier(orders, context);
  const range = restingRange(launch, state.root);
  if (range !== undefined) {
    // No single user can read the files of all the container's users.
    const answer = await runCopier({ ...orders, as: 'root', owners: 'all' }, context);
    if (answer.kind === 'copied' && how.isKept === true) await giveTo(to, { uid: RESTING, gid: RESTING, range });
    return answer;
  }
  const { uid, gid } = await stat(state.root).catch(() => ({ uid: 0, gid: 0 }));
  // The plan does not know a dynamic user's ids.
  const runs = chooseUser(launch, state, []) ?? { gid, stateGid: null };
  if (uid !== 0) {
    const as = { ...runs, uid };
    await letPass(dirname(above));
    await giveTo(above, as);
    const answer = await runCopier({ ...orders, as }, context);
    await takeBack(above);
    if (answer.kind !== 'denied') return answer;
    await removeTree(to);
  }
  const owners = launch.identity?.users.map((user) => user.uid) ?? [];
  return runCopier({ ...orders, as: 'root', owners }, context);
}
