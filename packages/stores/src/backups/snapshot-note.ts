// A manifest names its snapshots among its notes, because older versions refuse a manifest with a new field.
import type { Outcome } from '@idunn/kernel';
import { hasMark, MARKS } from '@idunn/kernel/messages';
import type { BackupFile } from './directory.ts';

export const snapshotNote = (server: string, taken: Outcome<Pick<BackupFile, 'file'>>): string =>
  taken.ok
    ? `${server} is${MARKS.snapshot}, in a file of its own: ${taken.value.file}`
    : `${server} is NOT${MARKS.snapshot}. ${taken.refusal.reason}`;

export const isSnapshotNote = (note: string): boolean => hasMark(note, 'snapshot');
