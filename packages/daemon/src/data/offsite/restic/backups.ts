// This machine's backups in its restic repository. A snapshot counts as a backup once a plain file names it, so that
// listing, retention and the choice of a backup need no key, and work the same for both formats.
import { randomBytes } from 'node:crypto';
import { Readable } from 'node:stream';
import type { StoredBackup } from '@idunn/client';
import type { OffsiteSettings } from '@idunn/config';
import { type Outcome, ok } from '@idunn/kernel';
import type { DaemonContext } from '../../../core/context.ts';
import { OffsiteBucket } from '../bucket.ts';
import { type Folders, ownFolders } from '../folders.ts';
import { isSound, type NamedSnapshot, snapshotObjectOf } from '../layout.ts';
import { REPOSITORIES } from '../places/port.ts';
import type { UploadRound } from '../round.ts';
import { placeSettings } from '../settings.ts';
import { unzipped } from './content.ts';
import { RepositoryInventory } from './inventory.ts';
import { inventoryFile, openRepository, readPassword, resticHome } from './open.ts';
import type { ResticRepository, SnapshotSource } from './repository.ts';
import { type PruneCause, toForget } from './schedule.ts';

/** restic must write a lock and an index before it can delete anything. This file keeps room for them. */
const RESERVE = { name: 'room-for-pruning', bytes: 16 * 1_048_576 } as const;

const LOST_FILES =
  'files of the restic repository are gone or cut short; what the services still have is uploaded again';

export class ResticBackups {
  readonly folders: Folders;
  readonly repository: ResticRepository;
  readonly #bucket: OffsiteBucket;
  readonly inventory: RepositoryInventory;
  #listed: readonly StoredBackup[] = [];
  #hasDeleted = false;

  private constructor(
    bucket: OffsiteBucket,
    repository: ResticRepository,
    folders: Folders,
    inventory: RepositoryInventory,
  ) {
    this.inventory = inventory;
    this.#bucket = bucket;
    this.repository = repository;
    this.folders = folders;
  }

  /** Stays connected during `work`. */
  static async use<T>(
    context: DaemonContext,
    settings: OffsiteSettings,
    signal: AbortSignal,
    work: (backups: ResticBackups) => Promise<Outcome<T>>,
  ): Promise<Outcome<T>> {
    const { state } = context.directories;
    const password = await readPassword(state);
    if (!password.ok) return password;
    const folders = await ownFolders(state, context.fleet.last.fleet.id);
    const { environment } = context.machine.account;
    const order = { source: folders.source, home: resticHome(state), password: password.value, environment };
    async function withRepository(bucket: OffsiteBucket): Promise<Outcome<T>> {
      const repository = await openRepository(bucket, order, signal);
      if (!repository.ok) return repository;
      const inventory = new RepositoryInventory({
        file: inventoryFile(state),
        list: () => bucket.place.repositoryFiles(`${REPOSITORIES}/${folders.source}`),
        repair: () => repository.value.repairIndex(signal),
      });
      const backups = new ResticBackups(bucket, repository.value, folders, inventory);
      const outcome = await work(backups);
      if (signal.aborted) return outcome;
      if (inventory.hasLost) context.log.warn({ part: 'offsite' }, LOST_FILES);
      // This follows the uploads, which may bring back data that older snapshots need.
      const marked = inventory.hasLost ? await backups.#markDamaged(() => true, signal) : ok(null);
      // With the old inventory, the next write finds the loss again.
      if (marked.ok) await inventory.save({ hasDeleted: backups.#hasDeleted });
      return outcome.ok && !marked.ok ? marked : outcome;
    }
    return OffsiteBucket.use(placeSettings(context.machine, state, settings), withRepository, signal);
  }

  /** Newest first. Call it before restic runs, which would try an unreachable destination for 15 minutes. */
  async list(): Promise<Outcome<readonly StoredBackup[]>> {
    const stored = await this.#bucket.list(this.folders.fleet);
    if (!stored.ok) return stored;
    this.#listed = stored.value.filter(({ source }) => source === this.folders.source);
    return ok(this.#listed);
  }

  async add(
    backup: Pick<StoredBackup, 'name' | 'subject' | 'takenAt'>,
    source: SnapshotSource,
    signal: AbortSignal,
  ): Promise<Outcome<string>> {
    const checked = await this.inventory.check();
    if (!checked.ok) return checked;
    const last = this.#listed.find(({ subject, snapshot }) => subject === backup.subject && snapshot !== undefined);
    const snapshot = await this.repository.backUp({ ...backup, expectedBytes: last?.bytes }, source, signal);
    if (!snapshot.ok) return snapshot;
    const named = await this.#name(backup.name, snapshot.value);
    return named.ok ? ok(snapshot.value.id) : named;
  }

  #name(name: string, snapshot: NamedSnapshot): Promise<Outcome<unknown>> {
    const content = Readable.from([Buffer.from(`This backup is the restic snapshot ${snapshot.id}.\n`)]);
    return this.#bucket.place.upload(snapshotObjectOf(this.folders.source, name, snapshot), content);
  }

  /** Looks at these backups, and renames each whose name no longer says whether it is damaged. */
  async #markDamaged(isInDoubt: (backup: StoredBackup) => boolean, signal: AbortSignal): Promise<Outcome<unknown>> {
    const stored = await this.list();
    if (!stored.ok) return stored;
    const doubted = stored.value
      .filter(isInDoubt)
      .flatMap((backup) => (backup.snapshot === undefined ? [] : { backup, id: backup.snapshot }));
    if (doubted.length === 0) return ok(null);
    const checked = await this.inventory.check();
    const damaged = checked.ok
      ? await this.repository.damagedAmong(
          doubted.map(({ id }) => id),
          signal,
        )
      : checked;
    if (!damaged.ok) return damaged;
    for (const { backup, id } of doubted) {
      const isDamaged = damaged.value.has(id);
      if (isDamaged !== isSound(backup)) continue;
      const named = await this.#name(backup.name, { id, bytes: backup.bytes, isDamaged });
      const renamed = named.ok ? await this.#bucket.remove([backup]) : named;
      if (!renamed.ok) return renamed;
    }
    return ok(null);
  }

  /** The bucket for a round of uploads, which sends backup files to restic. */
  get forUploads(): UploadRound['bucket'] {
    return {
      list: (fleet) => this.#bucket.list(fleet),
      remove: (backups) => this.#bucket.remove(backups),
      upload: (backup, _object, _recipients, signal) => this.add(backup, unzipped(backup.read), signal),
    };
  }

  /**
   * Frees the room of the backups that retention has dropped. A full destination also loses the data of failed uploads.
   * Otherwise that is worth keeping, because the next attempt need not send it again.
   */
  async prune(cause: PruneCause, signal: AbortSignal): Promise<Outcome<unknown>> {
    // A later upload may have brought back what a damaged backup lacked.
    if (cause === 'daily') await this.#markDamaged((backup) => !isSound(backup), signal);
    const stored = await this.list();
    if (!stored.ok) return stored;
    if (stored.value.every(({ snapshot }) => snapshot === undefined)) return ok(null);
    const snapshots = await this.repository.snapshots(signal);
    if (!snapshots.ok) return snapshots;
    const old = toForget(snapshots.value, stored.value);
    if (old.length === 0 && cause !== 'full') return cause === 'daily' ? this.#keepRoom(signal) : ok(null);
    const freed = await this.#bucket.place.remove([this.#reserve]);
    // A full destination may have no room for a repair. The inventory then stays, and the next backup repairs.
    if (freed.ok) await this.inventory.check();
    this.#hasDeleted = true;
    const pruned = freed.ok ? await this.repository.forget(old, cause !== 'daily', signal) : freed;
    await this.#keepRoom(signal);
    return pruned;
  }

  get #reserve(): string {
    return `${this.folders.source}/${RESERVE.name}`;
  }

  /** The bytes are random, so that no file system compresses them. If they do not fit, the next pruning tries again. */
  async #keepRoom(signal: AbortSignal): Promise<Outcome<unknown>> {
    const { place } = this.#bucket;
    const found = await place.find(this.#reserve);
    if (found.ok && found.value.every(({ key }) => key !== this.#reserve))
      await place.upload(this.#reserve, Readable.from([randomBytes(RESERVE.bytes)]), signal);
    return ok(null);
  }
}
