import { realpathSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { containerOf, type Plan, type StateContract } from '@idunn/config';
import type { Digest } from '@idunn/kernel';
import type { OverlayUse } from '@idunn/stores';
import { chooseUser } from '@idunn/system';
import { isDirectory } from '@idunn/system/files';
import { NO_STORES } from '../no-stores.ts';
import { treeOf } from '../start/outside-stores.ts';
import type { Staging } from '../start/stage.ts';
import { makeWritablePlaces, type WritablePlaces } from './writable-places.ts';

type TrialDeps = Pick<Staging, 'options' | 'machine' | 'place' | 'port' | 'manager' | 'sandbox'>;

/** What a trial runs on: empty stores, and a release that the program may write. */
export interface EmptyCopy {
  readonly deps: TrialDeps;
  /** The plan's state, with the root that the program sees. */
  readonly state: StateContract;
  /** The directory of the service's artifact, or `null` for an image. */
  readonly tree: string | null;
  readonly writable: WritablePlaces;
}

/** Makes the files of a trial in `deps.place`, which the caller removes. */
export async function makeEmptyCopy(
  { plan, release }: { readonly plan: Plan; readonly release: Digest },
  deps: TrialDeps,
  overlayUse: OverlayUse,
): Promise<EmptyCopy> {
  const { launch } = plan;
  const bound = plan.state ?? { ...NO_STORES, root: '' };
  const artifact = treeOf(launch, (id) => realpathSync(deps.options.artifactFile(release, id, '')));
  const tree = artifact === null || isDirectory(artifact) ? artifact : dirname(artifact);

  // The container's manager creates the stores that it mounts, and fills them with the image's files.
  const container = containerOf(launch);
  const stores = bound.stores.filter(
    ({ path }) => !container?.stores.some((one) => `${path}/`.startsWith(`${one.path}/`)),
  );
  const writable = await makeWritablePlaces(join(deps.place.copies, 'copy'), {
    ...launch,
    root: bound.root,
    stores,
    tree,
    runs: chooseUser(launch, bound, []),
    isOverlaid: overlayUse.isAllowed,
    onMountFailure: overlayUse.onMountFailure,
  });
  if (writable.sight.twin.overlays.length > 0) overlayUse.note();
  return { deps, state: { ...bound, root: writable.root }, tree, writable };
}
