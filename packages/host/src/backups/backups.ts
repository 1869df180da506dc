import { existsSync } from 'node:fs';
import { mkdir, stat } from 'node:fs/promises';
import { join } from 'node:path';
import { type RestorePort } from '@idunn/authority';
import { containerOf, type Directories } from '@idunn/config';
import { ok, refusal, refused } from '@idunn/kernel';
import {
  assembleBackup,
  type BackupDriver,
  type BackupManifest,
  backupAt,
  createBackupDriver,
  fileNameOf,
  keepUploadedBackup,
  listBackups,
  otherDatabases,
  readAsOneFile,
  receiveBackup,
  receiveTemporary,
  redisSnapshot,
  removeBackup,
  type ServerStores,
  type SnapshotImport,
  type SqliteLease,
  sharedIn,
  type TakeRequest,
} from '@idunn/stores';
import { checkReadable, type InBackground, inForeground } from '@idunn/system';
import type { DriverBackups } from '../drivers/port.ts';
import { type HostOptions } from '../options.ts';
import type { Containers } from '../runtime/containers.ts';
import {
  type AssembleBackup,
  type BackupLocation,
  type HostBackupRequest,
  type HostBackups,
  type WithStateCopy,
} from './port.ts';

export interface OpenedBackups {
  readonly backups: HostBackups & DriverBackups;
  readonly restore: RestorePort;
  readonly assemble: AssembleBackup;
  readonly driver: BackupDriver;
  /** Like `take`, with a store that holds all of the service's data. */
  readonly takeFrom: (
    root: NonNullable<TakeRequest['root']>,
    ...asked: Parameters<HostBackups['take']>
  ) => ReturnType<HostBackups['take']>;
  readonly withCopy: WithStateCopy;
  /** Like `withCopy`, with a store that holds all of the service's data. */
  readonly withCopyFrom: (root: NonNullable<TakeRequest['root']>) => WithStateCopy;
}

/** Creates the ports that back up and restore the states of this machine, and the driver behind both. */
export function openBackups(
  { directories, uid, secrets, timers, warn }: Pick<HostOptions, 'directories' | 'uid' | 'secrets' | 'timers' | 'warn'>,
  lease: SqliteLease,
  servers: ServerStores = {},
  inBackground: InBackground = inForeground,
  importOf?: SnapshotImport,
  containers?: Pick<Containers, 'freezer'>,
): OpenedBackups {
  const driver = createBackupDriver({
    // Under root, a workload's user makes the copy. That user cannot enter the state directory.
    scratch: uid === 0 ? join(directories.releases, '.copies') : join(directories.state, 'copies'),
    lease,
    servers,
    importOf,
    directoryOf: directoryFinder(directories),
    checkSecrets: ({ target, launch }) => checkReadable(target, launch.secrets, secrets),
    timers,
    log: (text) => warn('backups', text),
  });

  async function fileFor(request: HostBackupRequest): Promise<string> {
    const { to, about } = request;
    const isFile = to !== undefined && !to.endsWith('/') && (await stat(to).catch(() => null))?.isDirectory() !== true;
    return isFile ? to : join(to ?? (await prepareBackupDirectory(directories, request)), fileNameOf(about));
  }

  function copyRequestOf({ snapshotFrom, snapshots, ...request }: HostBackupRequest) {
    const lacks = otherDatabases(request.launch, secrets, snapshots);
    const root = snapshotFrom && { root: redisSnapshot(snapshotFrom, secrets) };
    // An app that has stored nothing yet still needs a backup, because a restore finds the snapshots by it.
    const mayBeEmpty = snapshots !== undefined && existsSync(request.state.root);
    const isFreezable = containers !== undefined && containerOf(request.launch) !== null;
    const freezer = isFreezable && { freezer: () => containers.freezer(request.about.target) };
    return { ...request, ...root, ...freezer, lacks, mayBeEmpty };
  }

  let reads = 0;
  const backups: OpenedBackups['backups'] = {
    take: (request, signal) =>
      inBackground('backup', signal, (stop) =>
        driver.take({ ...copyRequestOf(request), file: fileFor(request) }, stop),
      ),
    check: (_target, request, signal) => inBackground('verification', signal, (stop) => driver.check(request, stop)),
    browse: driver.browse,
    copyPath: driver.copyPath,
    async secretsIn(_target, file) {
      const generatedSecrets = (await manifestAt(file).catch(() => null))?.generatedSecrets;
      return ok(generatedSecrets ? { generatedSecrets } : {});
    },
    async list(location) {
      const directory = backupDirectory(directories, location);
      return listBackups(directory, location.target).then(
        (listing) => ok({ ...listing, directory }),
        (error: unknown) => refused(refusal('backup-unreadable', `${directory} cannot be read: ${String(error)}.`)),
      );
    },
    async *read(target, file) {
      await assertBackupOf(target, file);
      reads += 1;
      yield* readAsOneFile({ driver, inBackground }, `read-${reads}`, file);
    },
    async upload(request, bytes, signal) {
      const directory = await prepareBackupDirectory(directories, request);
      return keepUploadedBackup({ driver, inBackground }, { ...request, directory }, bytes, signal);
    },
    async write({ isTemporary, ...location }, bytes) {
      const [directory, { target }] = [await prepareBackupDirectory(directories, location), location];
      if (!isTemporary) return receiveBackup(directory, target, bytes);
      return receiveTemporary(driver.scratch, directory, target, bytes);
    },
    async remove(target, file) {
      await assertBackupOf(target, file);
      await removeBackup(file);
    },
    discard: async (transaction) => driver.discard(transaction),
  };
  const assemble: AssembleBackup = async (request, signal) => {
    const file = join(await prepareBackupDirectory(directories, request), request.name);
    return assembleBackup(driver.scratch, { ...request, file }, signal);
  };
  const takeFrom: OpenedBackups['takeFrom'] = (root, request, signal) => {
    const shared = sharedIn(backupDirectory(directories, request), request.about);
    const parts = request.isInParts && (request.isInParts === true ? { shared } : { sharedIfLinked: shared });
    const take = (stop: AbortSignal) => driver.take({ ...request, ...parts, root, file: fileFor(request) }, stop);
    const written = [request.state.root, ...(request.to === undefined ? [backupDirectory(directories, request)] : [])];
    return inBackground('backup', signal, take, { directories: written });
  };
  const withCopy: WithStateCopy = (request, signal, use) =>
    inBackground('backup', signal, (stop) => driver.withCopy(copyRequestOf(request), stop, use));
  const withCopyFrom: OpenedBackups['withCopyFrom'] = (root) => (request, signal, use) =>
    inBackground('backup', signal, (stop) => driver.withCopy({ ...request, root }, stop, use), {
      directories: [request.state.root],
    });
  return { backups, assemble, takeFrom, withCopy, withCopyFrom, restore: driver, driver };
}

async function assertBackupOf(target: string, file: string): Promise<void> {
  if ((await backupAt(file)).manifest.target !== target) throw new Error(`${file} is not a backup of ${target}`);
}

export const backupDirectory = ({ state }: Directories, { target, backupRoot }: BackupLocation): string =>
  backupRoot ?? join(state, 'backups', target);

/**
 * Returns the directory for a new backup. Idunn creates only its own, because a missing `backupRoot` may be a disk that
 * is not mounted. If the directory is missing, the driver reports that when it writes there.
 */
export async function prepareBackupDirectory(directories: Directories, location: BackupLocation): Promise<string> {
  const directory = backupDirectory(directories, location);
  if (location.backupRoot === undefined) await mkdir(directory, { recursive: true, mode: 0o700 }).catch(() => {});
  return directory;
}

/** `prepareBackupDirectory`, in the form that the drivers take. */
export const directoryFinder = (directories: Directories) => (target: string, backupRoot?: string) =>
  prepareBackupDirectory(directories, { target, ...(backupRoot !== undefined && { backupRoot }) });

/** The manifest of a backup file on this machine. Rejects if the file is no backup. */
export const manifestAt = async (file: string): Promise<BackupManifest> => (await backupAt(file)).manifest;
