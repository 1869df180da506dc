import { consentTo, megabytes } from '@idunn/kernel';
import { hasMark, inexactValuesIn, startsWithMark } from '@idunn/kernel/messages';
import type { BackupManifest } from '@idunn/stores';

/** Whether a restore would lack data, or might not start, because of this flaw. */
const isGap = (flaw: string): boolean =>
  (['unsaved', 'torn', 'noImage'] as const).some((mark) => startsWithMark(flaw, mark)) ||
  hasMark(flaw, 'longPath') ||
  isOfStorage(flaw);

/** Such a flaw begins with its path in a recipe's state root. */
const isOfStorage = (flaw: string): boolean =>
  (['undeclared', 'linkToData', 'runningServer'] as const).some((mark) => hasMark(flaw, mark));

/** Leaves out the flaws of the paths that the operator has excluded by name (D2). */
export const unacceptedFlaws = (flaws: readonly string[], accept: readonly string[] = []): string[] =>
  flaws.filter((flaw) => {
    const consent = consentTo('no-backup', flaw);
    return !isOfStorage(flaw) || !accept.some((one) => consent.startsWith(`${one} `) || consent.startsWith(`${one}/`));
  });

const remedyFor = (target: string, flaw: string): string =>
  isOfStorage(flaw) ? ` If that path may be lost, run idunn up ${target} --accept no-backup:PATH.` : '';

/**
 * What a backup leaves unprotected although it succeeded. Nobody reads the notes of a scheduled backup, so each gap
 * becomes an incident.
 */
export function gapsOf(
  manifest: Pick<BackupManifest, 'target' | 'flaws' | 'losses' | 'warnings' | 'linked'>,
  hasOffsiteBackups: boolean,
): readonly string[] {
  const { target, flaws, losses = [], linked } = manifest;
  // A file that keeps changing is usually a log, and one that SQLite cannot read is usually encrypted.
  const lost = losses.flatMap(({ kind, text }) => (kind === 'odd-name' || kind === 'damaged' ? text : []));
  const gaps = [
    ...[...new Set([...flaws.filter(isGap), ...lost])].map(
      (flaw) => `${target} is backed up, but ${flaw}.${remedyFor(target, flaw)}`,
    ),
    ...inexactValuesIn(manifest).map((warning) => `${target} is backed up, but not exactly. ${warning}`),
  ];
  if (!linked?.liveBytes || hasOffsiteBackups) return gaps;
  const size = megabytes(linked.liveBytes);
  return [
    ...gaps,
    `${size} of ${target} are in no backup, because no copy fits on its disk. ` +
      'idunn offsite init sets up backups elsewhere.',
  ];
}
