// This machine's backups in its restic repository. A snapshot counts as a backup once a plain file names it, so that
// listing, retention and the choice of a backup need no key, and work the same for both formats.
import { Readable } from 'node:stream';
import type { StoredBackup } from '@idunn/client';
import type { OffsiteSettings } from '@idunn/config';
import { type Outcome, ok } from '@idunn/kernel';
import type { DaemonContext } from '../../../core/context.ts';
import { OffsiteBucket } from '../bucket.ts';
import { type Folders, ownFolders } from '../folders.ts';
import { snapshotObjectOf } from '../layout.ts';
import type { UploadRound } from '../round.ts';
import { placeSettings } from '../settings.ts';
import { unzipped } from './content.ts';
import { openRepository, readPassword, resticHome } from './open.ts';
import type { ResticRepository, SnapshotSource } from './repository.ts';
import { toForget } from './schedule.ts';

export class ResticBackups {
  readonly folders: Folders;
  readonly repository: ResticRepository;
  readonly #bucket: OffsiteBucket;

  private constructor(bucket: OffsiteBucket, repository: ResticRepository, folders: Folders) {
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
      return repository.ok ? work(new ResticBackups(bucket, repository.value, folders)) : repository;
    }
    return OffsiteBucket.use(placeSettings(context.machine, state, settings), withRepository, signal);
  }

  /** Newest first. Call it before restic runs, which would try an unreachable place for 15 minutes. */
  async list(): Promise<Outcome<readonly StoredBackup[]>> {
    const stored = await this.#bucket.list(this.folders.fleet);
    return stored.ok ? ok(stored.value.filter(({ source }) => source === this.folders.source)) : stored;
  }

  async add(
    backup: Pick<StoredBackup, 'name' | 'subject' | 'takenAt'>,
    source: SnapshotSource,
    signal: AbortSignal,
  ): Promise<Outcome<string>> {
    const snapshot = await this.repository.backUp(backup, source, signal);
    if (!snapshot.ok) return snapshot;
    const { id } = snapshot.value;
    const content = Readable.from([Buffer.from(`This backup is the restic snapshot ${id}.\n`)]);
    const object = snapshotObjectOf(this.folders.source, backup.name, snapshot.value);
    const named = await this.#bucket.place.upload(object, content);
    return named.ok ? ok(id) : named;
  }

  /** The bucket for a round of uploads, which sends backup files to restic. */
  get forUploads(): UploadRound['bucket'] {
    return {
      list: (fleet) => this.#bucket.list(fleet),
      remove: (backups) => this.#bucket.remove(backups),
      upload: (backup, _object, _recipients, signal) => this.add(backup, unzipped(backup.read), signal),
    };
  }

  /** Frees the room of the backups that retention has dropped. */
  async prune(signal: AbortSignal): Promise<Outcome<unknown>> {
    const stored = await this.list();
    if (!stored.ok) return stored;
    if (stored.value.every(({ snapshot }) => snapshot === undefined)) return ok(null);
    const snapshots = await this.repository.snapshots(signal);
    if (!snapshots.ok) return snapshots;
    const old = toForget(snapshots.value, stored.value);
    return old.length === 0 ? ok(null) : this.repository.forget(old, signal);
  }
}
