import { megabytes } from '@idunn/kernel';
import { startsWithMark } from '@idunn/kernel/messages';
import type { BackupManifest } from '@idunn/stores';

/**
 * What a backup leaves unprotected although it succeeded. Nobody reads the notes of a scheduled backup, so each gap
 * becomes an incident.
 */
export function gapsOf(
  { target, flaws, linked }: Pick<BackupManifest, 'target' | 'flaws' | 'linked'>,
  hasOffsiteBackups: boolean,
): readonly string[] {
  const unsaved = flaws.filter((flaw) => startsWithMark(flaw, 'unsaved'));
  const gaps = unsaved.map((flaw) => `${target} is backed up, but ${flaw}.`);
  if (!linked?.liveBytes || hasOffsiteBackups) return gaps;
  const size = megabytes(linked.liveBytes);
  return [
    ...gaps,
    `${size} of ${target} are in no backup, because no copy fits on its disk. ` +
      'idunn offsite init sets up backups elsewhere.',
  ];
}
