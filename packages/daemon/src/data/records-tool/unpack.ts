import { existsSync } from 'node:fs';
import { join } from 'node:path';
import type { FleetBackup } from '@idunn/client';
import { unpackArchive } from '@idunn/host';
import { type Outcome, ok, refusal, refused } from '@idunn/kernel';
import type { BackupFile } from '@idunn/stores';
import { RECORDS } from '../../core/context.ts';
import { FLEET_STATE } from './content.ts';
import { type MaintenanceContext, scratchIn, withCopy } from './context.ts';

export const answerOf = ({ file, bytes, manifest: { fleet, takenAt, flaws, digest } }: BackupFile): FleetBackup => ({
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
  const unpacked = await unpackArchive(context, { file, to, state: FLEET_STATE });
  if (!unpacked.ok) {
    const { code } = unpacked.refusal;
    if (code === 'backup-no-space') return unpacked;
    const reason =
      code === 'backup-foreign' ? `${file} holds the state of a service, not a fleet.` : unpacked.refusal.reason;
    return refused(refusal(code, reason, { remedy: WANTED }));
  }
  const lacking = ['configuration/fleet.toml', `idunn/${RECORDS}`].find((path) => !existsSync(join(to, path)));
  if (lacking !== undefined)
    return refused(refusal('backup-damaged', `${file} has no ${lacking}.`, { remedy: WANTED }));
  await withCopy(context, join(to, 'idunn', RECORDS), () => Promise.resolve());
  return ok(answerOf(unpacked.value));
}

const WANTED = 'Name a file as idunn backup --fleet wrote it.';

export async function verifyFleetBackup(
  context: MaintenanceContext,
  { file }: { readonly file: string },
): Promise<Outcome<FleetBackup>> {
  await using scratch = await scratchIn(context.directory);
  return await unpackFleet(context, file, join(scratch.path, 'unpacked'));
}
