// Tells a disk that survived its machine from an old snapshot of that disk.
import { realpathSync } from 'node:fs';
import { basename, dirname } from 'node:path';
import { walkTree } from '@idunn/stores/exact';

interface BackupTimes {
  readonly takenAt: string;
  readonly uploadedAt?: string | undefined;
}

/**
 * Whether nothing in `root` has changed since the backup. The backup then has all that the disk has, and perhaps more.
 * A root that cannot be read may hold later writes.
 */
export function isUnchangedSince(root: string, { takenAt, uploadedAt = takenAt }: BackupTimes): boolean {
  const backupMs = Date.parse(uploadedAt);
  try {
    const real = realpathSync(root);
    for (const { status } of walkTree(dirname(real), basename(real))) if (status.mtimeMs >= backupMs) return false;
    return true;
  } catch {
    return false;
  }
}
