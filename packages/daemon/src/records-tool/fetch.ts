import { existsSync } from 'node:fs';
import { join } from 'node:path';
import type { MaintenanceOrders, OffsiteFetched } from '@idunn/client';
import { type Outcome, ok, refusal, refused } from '@idunn/kernel';
import { openFleet } from '../fleet/fleet-source.ts';
import { OffsiteBucket } from '../offsite/bucket.ts';
import { ownFolders } from '../offsite/folders.ts';
import { backupsFor } from '../offsite/layout.ts';
import { NOT_CONFIGURED } from '../offsite/settings.ts';
import { bucketSettings } from '../region/settings.ts';
import type { MaintenanceContext } from './context.ts';

/** Decrypts one backup of the fleet's bucket. The secret key stays in this program, and never reaches the daemon. */
export async function fetchBackup(
  context: MaintenanceContext,
  { name, keys, directory }: MaintenanceOrders['fetch']['ask'],
): Promise<Outcome<OffsiteFetched>> {
  const opened = await openFleet(context.directory, context.account);
  if (!opened.ok) return opened;
  const { fleet } = opened.value.last;
  if (fleet.offsite === undefined) return NOT_CONFIGURED;
  const folders = await ownFolders(fleet.directories.state, fleet.id);
  return OffsiteBucket.use(bucketSettings({ machine: context }, fleet.offsite), async (bucket) => {
    const stored = await bucket.list(folders.fleet);
    if (!stored.ok) return stored;
    const backup =
      stored.value.find((one) => one.name === name || `${one.name}.age` === name) ??
      backupsFor(stored.value, folders.source).find(({ subject }) => subject === name);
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
    const fetched = await bucket.download(backup, keys, file);
    return fetched.ok ? ok({ schema: 'idunn.offsite-fetched/v1', backup, file }) : fetched;
  });
}
