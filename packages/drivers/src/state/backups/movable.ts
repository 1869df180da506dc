import { accessSync, constants, readFileSync, realpathSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { type Refusal, refusal } from '@idunn/kernel';
import type { StateContract } from '@idunn/release';
import { messageOf } from '../../system/errors.ts';
import { pinDirectory } from '../../system/no-follow.ts';
import { claimedAbove } from '../sqlite-lease/claim-file.ts';
import { parseMounts } from '../sqlite-lease/mounts.ts';
import { inspectRoot } from '../sqlite-lease/store-file.ts';

/** Why the stores of a state could not be exchanged by renaming; `null` if they can. An exchange cannot turn back. */
export function whyImmovable({ root, stores }: StateContract): Refusal | null {
  const inspected = inspectRoot(root);
  if (!inspected.ok) return inspected.refusal;
  const above = claimedAbove(root);
  if (above !== null)
    return refusal('state-roots-overlap', `The state root ${root} lies inside ${above}, which is claimed.`);
  const real = realpathSync(root);
  const isWithin = (inner: string, outer: string): boolean => `${inner}/`.startsWith(`${outer}/`);
  const mounts = parseMounts(readFileSync('/proc/self/mountinfo', 'utf8')).filter(({ point }) =>
    point.startsWith(`${real}/`),
  );
  for (const { path } of stores) {
    const store = join(real, path);
    const mount = mounts.find(({ point }) => isWithin(store, point) || isWithin(point, store));
    if (mount !== undefined) return immovable(store, `${mount.point} is a mount point`);
    try {
      accessSync(root, constants.W_OK);
      using directory = pinDirectory(root, dirname(path));
      if (directory !== null) accessSync(join(real, dirname(path)), constants.W_OK);
    } catch (error) {
      return immovable(store, messageOf(error));
    }
  }
  return null;
}

const immovable = (store: string, because: string): Refusal =>
  refusal('store-immovable', `The store ${store} cannot be replaced: ${because}.`);
