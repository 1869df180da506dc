// Gives a project's snapshot to whoever sends its changes to another machine.
import { stat } from 'node:fs/promises';
import type { StateContract } from '@idunn/config';
import { type Outcome, ok } from '@idunn/kernel';
import type { SnapshotRequest, TreeSnapshot } from '@idunn/stores/changes';
import { unlinkIfThere } from '@idunn/system/files';
import { snapshotPaths, writtenRangesIn } from './snapshot-place.ts';
import type { ProjectStore } from './store.ts';

/** Implements `Snapshots.read` for a project. `use` runs under the state's lock, so backups and deployments wait. */
export function readProjectSnapshot<T>(
  store: ProjectStore,
  request: SnapshotRequest & { readonly state: StateContract },
  signal: AbortSignal,
  use: (snapshot: TreeSnapshot) => Promise<T>,
): Promise<Outcome<T>> {
  const { context, backup } = store.deps;
  const { service: target, state, isUrgent, resumes } = request;
  const { to: path, index } = snapshotPaths(state);
  const writtenIn = writtenRangesIn(state);

  /** Each change of the snapshot deletes its index first, and writes a new one last. */
  const idOfSnapshot = (): Promise<string | null> =>
    stat(index ?? path).then(
      ({ ino, mtimeMs }) => `${ino} ${mtimeMs}`,
      () => null,
    );

  async function update(stop: AbortSignal): Promise<Outcome<TreeSnapshot>> {
    await unlinkIfThere(writtenIn);
    const takenMs = context.clock.wallMs();
    // Staying durable spares the snapshot of a deployment, which may follow at once, a sync of the whole disk.
    const how = { target, state, writtenIn, isDurable: isUrgent, isPaused: isUrgent, outside: 'kept' } as const;
    const copied = await store.updateSnapshot(how, stop, (copy) => copy.atOneInstant(isUrgent));
    if (!copied.ok) return copied;
    const { bytes, frozenMs, cpuMs, unsaved } = copied.value;
    return ok({ id: (await idOfSnapshot()) ?? '', path, takenMs, writtenIn, bytes, frozenMs, cpuMs, unsaved });
  }

  return backup.inTurn(state.root, async () => {
    signal.throwIfAborted();
    if (resumes !== undefined && resumes.id === (await idOfSnapshot())) return ok(await use(resumes));
    const updated = await (isUrgent
      ? update(signal)
      : context.inBackground('backup', signal, update, { directories: [state.root] }));
    return updated.ok ? ok(await use(updated.value)) : updated;
  });
}
