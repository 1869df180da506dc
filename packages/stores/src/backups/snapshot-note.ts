// A manifest names its snapshots among its notes, because older versions refuse a manifest with a new field.
import type { Outcome } from '@idunn/kernel';
import type { BackupFile } from './directory.ts';

export const snapshotNote = (server: string, taken: Outcome<BackupFile>): string =>
  taken.ok
    ? `${server} is backed up with it, in a file of its own: ${taken.value.file}`
    : `${server} is NOT backed up with it. ${taken.refusal.reason}`;

export const isSnapshotNote = (note: string): boolean => /^\S+ is (?:NOT )?backed up with it[,.]/.test(note);
