// Backing up an app also takes a snapshot of its Redis. The snapshot is a backup of that server, with the same kind and
// time as the app's backup.
import type { BackupAnswer, Backups } from '@idunn/client';
import type { Fleet } from '@idunn/config';
import { messageOf, type Outcome, ok, type Refusal, refusal, refused, snapshotBeside } from '@idunn/kernel';
import type { AgentServers } from '@idunn/machine';
import type { BackupFile } from '@idunn/stores';
import { backupOfServer, onlyDataIn, partsWithData, snapshotTaker, storesIn } from '../../core/fleet/apps.ts';

/** Why a running server has no backup by itself, or `null`. */
export function whyOnlyWithApp(fleet: Fleet, server: string): Refusal | null {
  const isStore = backupOfServer(fleet.bindings.get(server)?.binding) === 'store';
  const taker = snapshotTaker(fleet, server);
  if (!isStore && taker === null) return null;
  const apps = taker === null ? storesIn(fleet, server) : [taker.target];
  const reason = `${server} is a server, whose files are not copied while it runs.`;
  const remedy =
    apps.length === 0
      ? `No service has a store in it. Use its own dump tool, or run idunn down ${server} first.`
      : `Its data is backed up with its app: ${apps.map((app) => `idunn backup ${app}`).join(', ')}.`;
  return refusal('nothing-to-back-up', reason, { remedy });
}

/** For each part with data of its own, the file that was taken with a backup of the app. */
export function partsOfBackup(
  fleet: Fleet,
  { target, takenAt }: BackupFile['manifest'],
  snapshots: readonly BackupFile[],
): Pick<BackupAnswer, 'parts'> {
  const parts = partsWithData(fleet, target).map((part) => {
    const snapshot = snapshots.find(({ manifest }) => manifest.target === part.target && manifest.takenAt === takenAt);
    return { target: part.target, file: snapshot?.file ?? null, ...(snapshot && { bytes: snapshot.bytes }) };
  });
  return parts.length === 0 ? {} : { parts };
}

export function partsOfListing(fleet: Fleet, app: string): Pick<Backups, 'partsWithData' | 'dataIn'> {
  const [parts, dataIn] = [partsWithData(fleet, app).map(({ target }) => target), onlyDataIn(fleet, app)];
  return { ...(parts.length > 0 && { partsWithData: parts }), ...(dataIn !== null && { dataIn }) };
}

/** Copies the snapshots of an app's parts beside a backup that was written to another directory. */
export async function withPartsBeside(host: AgentServers, backup: BackupAnswer): Promise<Outcome<BackupAnswer>> {
  const parts: NonNullable<BackupAnswer['parts']> = [];
  for (const part of backup.parts ?? []) {
    const file = snapshotBeside(backup.file, part.target);
    parts.push({ ...part, file: part.file && file });
    try {
      await host.placeSnapshot(part.target, part.file, file);
    } catch (error) {
      const reason = `${backup.file} is written, but lacks the data of ${part.target}: ${messageOf(error)}.`;
      return refused(refusal('backup-failed', reason));
    }
  }
  return ok(parts.length === 0 ? backup : { ...backup, parts });
}
