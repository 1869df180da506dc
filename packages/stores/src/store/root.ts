import { existsSync } from 'node:fs';
import { dirname, join } from 'node:path';
import type { VerifiedBackup } from '@idunn/authority';
import { containerOf, type Plan, PROJECT_STORE, type StateStore, traitsOf } from '@idunn/config';
import { type Outcome, ok, refused } from '@idunn/kernel';
import type { CopyContext } from '@idunn/kernel/helper';
import { isThere } from '@idunn/kernel/state-files';
import { diskUsage } from '@idunn/system';
import { whyImmovable, whyNoRoomBeside } from '../backups/obstacles.ts';
import { runArchiver } from '../backups/run-archiver.ts';
import { replacedPartOf, stateOf } from '../backups/stores.ts';
import { deleteState } from './delete-state.ts';
import type { StorePort } from './port.ts';
import { snapshotRoot } from './root-snapshot.ts';

/** The SQLite databases and the files in a state root. They are one store, because either may lie inside the other. */
export const rootStore: StorePort = {
  exists: ({ root, stores }) => stores.some(({ path }) => existsSync(join(root, path))),
  bytes: (state, signal) =>
    diskUsage(traitsOf(state).hasPlainCopy ? join(state.root, PROJECT_STORE.path) : state.root, signal),
  check: async (state, work, size) => whyImmovable(state) ?? whyNoRoomBeside(state, work, size),
  snapshot: snapshotRoot,
  async load({ plan, unpacked, manifest }, backup, context) {
    const state = stateOf(plan);
    const noRoom = manifest && isThere(state.root) ? whyNoRoomBeside(state, dirname(unpacked), manifest) : null;
    // Write the rows once as a test. They are rewritten when the epoch is decided.
    const written = noRoom === null ? await writeRows(plan, unpacked, backup, context) : refused(noRoom);
    return written.ok ? ok(backup) : written;
  },
  drop: (state) => deleteState(state).then(ok),
};

/** Writes the lease rows of an unpacked backup. */
export function writeRows(
  plan: Plan,
  copy: string,
  backup: Pick<VerifiedBackup, 'digest' | 'epoch' | 'stateSchema'>,
  context: CopyContext,
): Promise<Outcome<unknown>> {
  const row = { epoch: backup.epoch, stateSchema: backup.stateSchema };
  // A mounted store that the backup lacks stays missing, so that the next start fills it as a new one.
  const isMounted = ({ id, path }: StateStore): boolean =>
    containerOf(plan.launch)?.stores.some((mounted) => mounted.path === path) ??
    plan.launch.writable?.mounts.some(({ store }) => store === id) === true;
  const state = replacedPartOf(plan, backup);
  const stores = state.stores.filter((store) => store.kind !== 'files' || !isMounted(store));
  return runArchiver({ kind: 'rows', copy, state: { ...state, stores }, row }, context);
}
