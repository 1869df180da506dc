// What a caller asks of the keeper of backups, and what it gets.
import type { Requester } from '@idunn/authority';
import type { BackupFile } from '@idunn/stores';

export interface BackupOrder {
  readonly target: string;
  readonly kind: 'manual' | 'scheduled' | 'deployment';
  readonly by: Requester;
  /** A new file, or a directory for one. */
  readonly to?: string | undefined;
}

/** `missed`: what the backup leaves unprotected, such as a server that belongs with it and has no snapshot. */
export type TakenBackup = BackupFile & { readonly missed?: readonly string[] };

/** What the backups of an app and of its servers share. */
export interface Occasion {
  readonly takenAt: string;
  readonly snapshots?: readonly string[];
  readonly isWithApp?: true;
}
