import { existsSync } from 'node:fs';
import { join } from 'node:path';
import type { MaintenanceOrders, OffsiteFetched } from '@idunn/client';
import { type Outcome, ok, refusal, refused, snapshotBeside } from '@idunn/kernel';
import { onlyDataIn, snapshotParts } from '../../core/fleet/apps.ts';
import { openFleet } from '../../core/fleet/fleet-source.ts';
import { OffsiteBucket } from '../offsite/bucket.ts';
import { ownFolders } from '../offsite/folders.ts';
import { backupsFor } from '../offsite/layout.ts';
import { fetchStored } from '../offsite/restic/fetch.ts';
import { resticHome } from '../offsite/restic/open.ts';
import { NOT_CONFIGURED, placeSettings } from '../offsite/settings.ts';
import type { MaintenanceContext } from './context.ts';

/**
 * Decrypts one backup of the fleet's bucket, and the snapshots that were taken with it. The secret key stays in this
 * program, and never reaches the daemon.
 */
export async function fetchBackup(
  context: MaintenanceContext,
  { name, keys, directory }: MaintenanceOrders['fetch']['ask'],
): Promise<Outcome<OffsiteFetched>> {
  const opened = await openFleet(context.directory, context.account);
  if (!opened.ok) return opened;
  const { fleet } = opened.value.last;
  if (fleet.offsite === undefined) return NOT_CONFIGURED;
  const { state } = fleet.directories;
  const [folders, home] = [await ownFolders(state, fleet.id), resticHome(state)];
  return OffsiteBucket.use(placeSettings(context, state, fleet.offsite), async (bucket) => {
    const stored = await bucket.list(folders.fleet);
    if (!stored.ok) return stored;
    const ownBackups = backupsFor(stored.value, folders.source);
    const backup =
      stored.value.find((candidate) => candidate.name === name || `${candidate.name}.age` === name) ??
      ownBackups.find(({ subject }) => subject === name) ??
      ownBackups.find(({ subject }) => subject === onlyDataIn(fleet, name));
    if (backup === undefined) {
      const remedy = 'Name a service or a backup as idunn offsite list shows it.';
      return refused(refusal('offsite-backup-missing', `The bucket holds no backup ${name}.`, { remedy }));
    }

    const file = join(directory, backup.name);
    if (existsSync(file) || !existsSync(directory)) {
      const remedy = 'Name another directory that exists with --to.';
      const because = existsSync(file) ? 'it exists' : 'its directory does not exist';
      return refused(refusal('backup-unwritable', `${file} cannot be written: ${because}.`, { remedy }));
    }
    const fetched = await fetchStored(context, bucket, { backup, keys, file, home });
    if (!fetched.ok) return fetched;

    const parts: NonNullable<OffsiteFetched['parts']> = [];
    for (const target of snapshotParts(fleet, backup.subject)) {
      const snapshot = stored.value.find(({ subject, takenAt }) => subject === target && takenAt === backup.takenAt);
      const beside = snapshotBeside(file, target);
      const arrived = snapshot && (await fetchStored(context, bucket, { backup: snapshot, keys, file: beside, home }));
      if (arrived?.ok === false) {
        const reason = `${file} is written, but lacks the data of ${target}. ${arrived.refusal.reason}`;
        return refused({ ...arrived.refusal, reason });
      }
      parts.push({ target, file: snapshot ? beside : null });
    }
    return ok({ schema: 'idunn.offsite-fetched/v1', backup, file, ...(parts.length > 0 && { parts }) });
  });
}
