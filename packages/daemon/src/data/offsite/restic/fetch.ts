import type { StoredBackup } from '@idunn/client';
import { resticPasswordOf } from '@idunn/client/words';
import { type Outcome, ok, refusal, refused } from '@idunn/kernel';
import type { MaintenanceContext } from '../../records-tool/context.ts';
import type { OffsiteBucket } from '../bucket.ts';
import { download } from './download.ts';
import { openRepository } from './open.ts';

interface FetchOrder {
  readonly backup: StoredBackup;
  /** The secret keys of the key file. */
  readonly keys: readonly string[];
  readonly file: string;
  /** The directory that a project's snapshot becomes, in place of `file`. */
  readonly tree?: string | undefined;
  /** restic's directory. */
  readonly home: string;
}

/** Downloads a backup of either format, and returns the path that a restore takes. */
export async function fetchStored(
  { account: { environment }, timers }: Pick<MaintenanceContext, 'account' | 'timers'>,
  bucket: OffsiteBucket,
  { backup, keys, file, tree, home }: FetchOrder,
): Promise<Outcome<string>> {
  const { snapshot, source, name, subject, bytes } = backup;
  if (snapshot === undefined) {
    const downloaded = await bucket.download(backup, keys, file);
    return downloaded.ok ? ok(file) : downloaded;
  }
  for (const key of keys) {
    const password = await resticPasswordOf(key);
    const repository = await openRepository(bucket, { source, home, password, environment });
    if (!repository.ok) return repository;
    const saved = await download(repository.value, { snapshot, subject, bytes, file, tree, timers });
    if (saved.ok || saved.refusal.code === 'backup-no-space') return saved;
    if (saved.refusal.code === 'offsite-key-unusable') continue;
    const remedy = 'Run the command again. If the backup is damaged, name an older one that idunn offsite list shows.';
    return refused({ ...saved.refusal, reason: `${name} could not be fetched. ${saved.refusal.reason}`, remedy });
  }
  const remedy = 'Use the key that idunn offsite init had when this backup was uploaded.';
  return refused(refusal('offsite-key-unusable', `The key does not open ${name}.`, { remedy }));
}
