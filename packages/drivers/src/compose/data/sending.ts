// The old machine's side of a move outside a region: it cuts the changed blocks of the project's snapshot.
import { join } from 'node:path';
import type { StateContract } from '@idunn/config';
import { type Digest, type Outcome, ok, refusal, refused } from '@idunn/kernel';
import { removeTree } from '@idunn/kernel/ownership';
import { isThere, OWN_FILES } from '@idunn/kernel/state-files';
import { type BackupFacts, backupAt, fileNameOf, inParts, positionOf } from '@idunn/stores';
import { type CutChanges, cutChanges, outboxIn } from '@idunn/stores/changes';
import { INDEX_FILE } from '@idunn/stores/exact';
import { unlinkIfThere } from '@idunn/system/files';
import { factsOfCopy } from './facts.ts';
import { holdsSnapshot, listUnpacked, packingJobs } from './packing.ts';
import type { FinishedCopy, ProjectDataCopy } from './project-copy.ts';
import { snapshotPaths, snapshotRoot, writtenRangesIn } from './snapshot-place.ts';
import type { ProjectStore } from './store.ts';

/** The data of one move. `series` tells it from that of any earlier move. */
export interface MovedData {
  readonly target: string;
  readonly state: StateContract;
  readonly series: number;
}

export interface DataCutOrder extends MovedData {
  /** The last list that the new machine has applied. */
  readonly stored: number | null;
  /**
   * What to send. While the project serves, that is a `new` copy of its data or the `same` as in the last call. Neither
   * need be of one instant. After the stop, it is the backup of `snapshotStopped`.
   */
  readonly of: 'new' | 'same' | { readonly backup: string };
}

export interface CutData extends Pick<CutChanges, 'position' | 'isWhole'> {
  /** The names of the files to send. They stay until the next call. */
  readonly files: readonly string[];
  /** The size of the data, if this call has copied it. */
  readonly dataBytes?: number;
  /** For a backup: its facts, as the text that a restore reads. */
  readonly facts?: string;
}

export interface StoppedSnapshot extends MovedData {
  readonly backupRoot?: string;
  readonly release?: Digest;
  readonly about: Pick<
    BackupFacts,
    'fleet' | 'target' | 'kind' | 'takenAt' | 'actor' | 'reason' | 'revision' | 'migratedBy' | 'afterFailure'
  >;
}

const sendingIn = ({ root }: StateContract): string => join(root, `${OWN_FILES}sending`);
const takerOf = ({ series }: MovedData): string => `move-${series}`;

export const outgoingFile = ({ state }: MovedData, fileName: string): string =>
  join(outboxIn(sendingIn(state)), fileName);

/** Lists the stopped project's data as a backup, which is packed only after the move. A failed move restores it. */
export function snapshotStopped(
  store: ProjectStore,
  order: StoppedSnapshot,
  signal: AbortSignal,
): Promise<Outcome<string>> {
  const [{ context, backup, lease, directoryOf }, { target, state, about, release }] = [store.deps, order];
  return backup.inTurn(state.root, async () => {
    const directory = await directoryOf(target, order.backupRoot);
    const earlier = inParts(join(directory, fileNameOf(about)));
    if (isThere(earlier)) return ok(earlier);
    const copied = await update(store, order, true, signal, copyStopped);
    if (!copied.ok) return copied;
    const job = { takenBy: takerOf(order), directory, stateRoot: state.root, copy: snapshotRoot(state) };
    const { file } = await listUnpacked(context, job, {
      schema: 'idunn.backup-manifest/v1',
      ...about,
      ...(await positionOf(lease, state)),
      stateId: state.stateId,
      stores: [...state.stores],
      ...(await factsOfCopy(context, { state, release }, copied.value)),
      entries: copied.value.entries,
      contentBytes: copied.value.bytes,
    });
    return ok(file);
  });
}

export function cutData(store: ProjectStore, order: DataCutOrder, key: string, signal: AbortSignal) {
  const [{ context, backup }, { state, series, stored, of }] = [store.deps, order];
  const isBackground = typeof of === 'string';
  const cut = (stop: AbortSignal) =>
    backup.inTurn(state.root, async (): Promise<Outcome<CutData>> => {
      const copied = await prepareSnapshot(store, order, stop);
      if (!copied.ok) return copied;
      const tree = {
        path: snapshotPaths(state).to,
        takenMs: context.clock.wallMs(),
        writtenIn: writtenRangesIn(state),
      };
      const orders = { work: sendingIn(state), keys: [key], tree, series, stored, isDirect: true, isBackground };
      const { files, position, isWhole } = await cutChanges(orders, { timers: context.timers, signal: stop });
      return ok({
        files: files.map(({ fileName }) => fileName),
        position,
        isWhole,
        ...(copied.value && { dataBytes: copied.value.bytes }),
        ...(typeof of === 'object' && { facts: await factsOf(of.backup) }),
      });
    });
  return isBackground ? context.inBackground('backup', signal, cut, { directories: [state.root] }) : cut(signal);
}

/** Returns `null` if the snapshot is as the order needs it. */
async function prepareSnapshot(
  store: ProjectStore,
  order: DataCutOrder,
  signal: AbortSignal,
): Promise<Outcome<{ readonly bytes: number } | null>> {
  const { target, state, of } = order;
  if (typeof of === 'string') {
    if (of === 'same' && isThere(join(snapshotRoot(state), INDEX_FILE))) return ok(null);
    // Unlike a round of a region, this one is never restored. So it freezes nothing.
    return update(store, order, false, signal, (copy) => copy.approach());
  }
  const jobs = await packingJobs(store.deps.context, target);
  if (jobs.some((job) => job.file === of.backup && holdsSnapshot(job))) return ok(null);
  // Another backup has used the snapshot meanwhile. The project is stopped, so its data is still the same.
  return update(store, order, true, signal, copyStopped);
}

/** Copies the stopped project's data. The new machine starts on this copy, so it must be of one instant. */
export async function copyStopped(copy: Pick<ProjectDataCopy, 'catchUp'>): Promise<Outcome<FinishedCopy>> {
  const copied = await copy.catchUp();
  if (!copied.ok || !copied.value.whyTorn) return copied;
  const remedy = 'End whatever starts containers on that data, and move it again.';
  return refused(refusal('backup-failed', `The last copy is not of one instant: ${copied.value.whyTorn}.`, { remedy }));
}

/**
 * Every copy is durable, so that the one in the pause has only its own changes to sync. It has no outside places, which
 * a move neither carries nor changes.
 */
async function update<T>(
  store: ProjectStore,
  { target, state }: MovedData,
  isPaused: boolean,
  signal: AbortSignal,
  how: (copy: ProjectDataCopy) => Promise<Outcome<T>>,
): Promise<Outcome<T>> {
  const writtenIn = writtenRangesIn(state);
  await unlinkIfThere(writtenIn);
  return store.updateSnapshot({ target, state, isDurable: true, isPaused, writtenIn, outside: [] }, signal, how);
}

async function factsOf(backup: string): Promise<string> {
  const { linked: _, project, ...manifest } = (await backupAt(backup)).manifest;
  return JSON.stringify({ ...manifest, project: { ...project, unpackedDigest: undefined } });
}

/** Deletes the catalog and the outbox, and lets the move's backup be packed. */
export async function endSending(store: ProjectStore, data: MovedData): Promise<void> {
  await store.deps.backup.inTurn(data.state.root, () => removeTree(sendingIn(data.state)));
  void store.packLater(takerOf(data));
}
