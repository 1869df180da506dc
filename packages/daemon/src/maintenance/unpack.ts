import { existsSync, statSync } from 'node:fs';
import { join } from 'node:path';
import type { FleetBackup } from '@idunn/client';
import { type BackupManifest, type CopyContext, runArchiver } from '@idunn/drivers';
import { type Outcome, ok, refusal, refused } from '@idunn/kernel';
import { RECORDS } from '../context.ts';
import { FLEET_STATE } from './content.ts';
import { type MaintenanceContext, scratchIn, withCopy } from './context.ts';

export const archiverContext = ({
  timers,
  signal = new AbortController().signal,
}: MaintenanceContext): CopyContext => ({
  activation: 'maintenance',
  timers,
  signal,
});

export const answerOf = (
  file: string,
  bytes: number,
  { fleet, takenAt, flaws, digest }: BackupManifest,
): FleetBackup => ({
  schema: 'idunn.fleet-backup/v1',
  file,
  bytes,
  fleet,
  takenAt,
  flaws,
  digest,
});

/** Unpacks the backup of a fleet into a new directory, and checks its digest, each record and the history. */
export async function unpackFleet(
  context: MaintenanceContext,
  file: string,
  to: string,
): Promise<Outcome<FleetBackup>> {
  const status = statSync(file, { throwIfNoEntry: false });
  if (status?.isFile() !== true) {
    const reason = `${file} cannot be read: it ${status === undefined ? 'does not exist' : 'is not a regular file'}.`;
    return refused(refusal('backup-unreadable', reason, { remedy: WANTED }));
  }
  const unpacked = await runArchiver({ kind: 'unpack', file, to, state: FLEET_STATE }, archiverContext(context));
  if (!unpacked.ok) {
    const { code } = unpacked.refusal;
    if (code === 'backup-no-space') return unpacked;
    const reason =
      code === 'backup-foreign' ? `${file} holds the state of a target, not a fleet.` : unpacked.refusal.reason;
    return refused(refusal(code, reason, { remedy: WANTED }));
  }
  const lacking = ['configuration/fleet.toml', `idunn/${RECORDS}`].find((path) => !existsSync(join(to, path)));
  if (lacking !== undefined)
    return refused(refusal('backup-damaged', `${file} has no ${lacking}.`, { remedy: WANTED }));
  await withCopy(context, join(to, 'idunn', RECORDS), () => Promise.resolve());
  return ok(answerOf(file, status.size, unpacked.value));
}

const WANTED = 'Name a file as idunn backup --fleet wrote it.';

export async function verifyFleetBackup(
  context: MaintenanceContext,
  { file }: { readonly file: string },
): Promise<Outcome<FleetBackup>> {
  await using scratch = await scratchIn(context.directory);
  return await unpackFleet(context, file, join(scratch.path, 'unpacked'));
}
