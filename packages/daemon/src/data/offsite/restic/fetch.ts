import type { StoredBackup } from '@idunn/client';
import { resticPasswordOf } from '@idunn/client/words';
import { type Outcome, refusal, refused } from '@idunn/kernel';
import type { MaintenanceContext } from '../../records-tool/context.ts';
import type { OffsiteBucket } from '../bucket.ts';
import { saveAsBackup } from './content.ts';
import { openRepository } from './open.ts';

interface FetchOrder {
  readonly backup: StoredBackup;
  /** The secret keys of the key file. */
  readonly keys: readonly string[];
  readonly file: string;
  /** restic's directory. */
  readonly home: string;
}

/** Writes a backup of either format as an ordinary backup file. */
export async function fetchStored(
  { account: { environment }, timers }: Pick<MaintenanceContext, 'account' | 'timers'>,
  bucket: OffsiteBucket,
  { backup, keys, file, home }: FetchOrder,
): Promise<Outcome<unknown>> {
  const { snapshot, source, name } = backup;
  if (snapshot === undefined) return bucket.download(backup, keys, file);
  for (const key of keys) {
    const password = await resticPasswordOf(key);
    const repository = await openRepository(bucket, { source, home, password, environment });
    if (!repository.ok) return repository;
    const saved = await saveAsBackup(repository.value, { snapshot, file, timers });
    if (saved.ok) return saved;
    if (saved.refusal.code === 'offsite-key-unusable') continue;
    const remedy = 'Run the command again. If the backup is damaged, name an older one that idunn offsite list shows.';
    return refused({ ...saved.refusal, reason: `${name} could not be fetched. ${saved.refusal.reason}`, remedy });
  }
  const remedy = 'Use the key that idunn offsite init had when this backup was uploaded.';
  return refused(refusal('offsite-key-unusable', `The key does not open ${name}.`, { remedy }));
}
