import { type Binding, type Fleet, isDefault, type Schedule } from '@idunn/config';
import { type BackupLocation, type HostBackupRequest } from '@idunn/host';
import { kindOfConsent } from '@idunn/kernel';
import { backupOfServer, snapshotTaker } from '../../core/fleet/apps.ts';
import { isCopiedByRestic, isCovered } from '../offsite/settings.ts';

/** Scheduled backups that are kept if the binding does not say. */
const KEEP = 7;
/** The default for a target that is backed up only because of `[offsite]`. The bucket keeps the older backups. */
const KEEP_WITH_BUCKET = 2;

const TRY_DAYS = 7;
const DAILY: Schedule = { cron: '0 3 * * *', timeZone: 'UTC' };

/** Where and when a target is backed up. This is no part of a plan, so a change needs no deployment. */
export interface BackupSettings {
  readonly location: BackupLocation;
  readonly schedule: Schedule | null;
  readonly keep: number;
  /** Days between test restores of a scheduled backup; 0 for none. */
  readonly tryDays?: number;
  /** The binding names no schedule. */
  readonly isImplied?: true;
}

export function backupSettings(target: string, binding?: Binding): BackupSettings {
  const { backup_root: root, backup_schedule: cron, backup_time_zone: zone, backup_keep: keep } = binding?.state ?? {};
  return {
    location: { target, ...(root !== undefined && { backupRoot: root }) },
    schedule: cron === undefined ? null : { cron, timeZone: zone ?? 'UTC' },
    keep: keep ?? KEEP,
    tryDays: binding?.state?.backup_try_days ?? TRY_DAYS,
  };
}

/**
 * The settings that the scheduler uses. With age, `[offsite]` uploads the scheduled backups, so its schedule replaces
 * the default one. A target without any schedule gets that of `[offsite]` too, or a daily one beside restic's own
 * copies. Failing that, a Redis that is not backed up with an app is backed up daily.
 */
export function scheduledSettings(settings: BackupSettings, fleet: Fleet, target: string): BackupSettings {
  const { binding, document } = fleet.bindings.get(target) ?? {};
  if (snapshotTaker(fleet, target) !== null) return { ...settings, schedule: null };
  const yields = fleet.offsite?.format !== 'restic' && document && isDefault(document, ['state', 'backup_schedule']);
  if ((settings.schedule === null || yields) && fleet.offsite !== undefined && isCovered(fleet, target)) {
    const keep = binding?.state?.backup_keep ?? KEEP_WITH_BUCKET;
    const schedule = fleet.offsite.format === 'restic' ? DAILY : fleet.offsite.schedule;
    return { ...settings, schedule, keep, isImplied: true };
  }
  if (settings.schedule !== null) return settings;
  const isAlone = backupOfServer(binding) === 'snapshot' && binding?.preview_of === undefined;
  return isAlone ? { ...settings, schedule: DAILY, isImplied: true } : settings;
}

/**
 * Whether a project's backup in its own directory shares its unchanged files. One that Idunn uploads as it is stays a
 * single file.
 */
export function inPartsFor(fleet: Fleet, target: string, isScheduled: boolean): true | 'if-linked' | undefined {
  if (isCovered(fleet, target) && !isCopiedByRestic(fleet, target)) return undefined;
  if (!isScheduled) return 'if-linked';
  return fleet.bindings.get(target)?.binding.state?.backup_scheduled_in_parts !== false || 'if-linked';
}

/** What the request for a project's backup says about sharing files; `null` for a single file. */
export function sharingFor(
  fleet: Fleet,
  target: string,
  isScheduled: boolean,
): Pick<HostBackupRequest, 'isInParts' | 'accept'> | null {
  const isInParts = inPartsFor(fleet, target, isScheduled);
  if (isInParts === undefined) return null;
  const accept = (fleet.bindings.get(target)?.binding.accept ?? []).filter(
    (one) => kindOfConsent(one) === 'hard-links',
  );
  return { isInParts, ...(accept.length > 0 && { accept }) };
}
