import { readdir, readFile, stat } from 'node:fs/promises';
import { join } from 'node:path';
import { exists, installedUnit, journalctl, systemctl } from '@idunn/install/system';
import { pendingIn, versionsOf } from '@idunn/install/upgrade';
import type { Context } from '../context.ts';

const THEN = 'then run this command again.';

/** What to do instead of starting the fleet's missing daemon. `null` if it is safe to start. */
export async function whyNotStarted(context: Context): Promise<string | null> {
  const { environment, located, directories } = context;
  const versions = await versionsOf(context);
  if (await isLocked(join(versions, 'upgrade.lock'))) return `idunn upgrade is at work. Wait for its end, ${THEN}`;
  const pending = await pendingIn(versions);
  if (pending !== null) {
    return `An upgrade was interrupted. Finish it with idunn upgrade${pending.back ? ' --back' : ''}, ${THEN}`;
  }
  if (await hasScratch(located.directory)) {
    return `A restore or a backup of the fleet is at work. Wait for its end, ${THEN}`;
  }
  if (await exists(join(directories.state, '.restoring'))) {
    return `A restore of the fleet was interrupted. Repeat idunn restore --fleet, ${THEN}`;
  }
  if (await isLocked(join(directories.state, 'records.sqlite.lock'))) {
    return `A daemon is starting or stopping. Wait a moment, ${THEN}`;
  }
  const unit =
    (await installedUnit(environment, located.directory)) ??
    (await installedUnit({ ...environment, root: true }, located.directory));
  if (unit === null) return null;
  const [start, log] = [systemctl(unit, 'start', unit.name).join(' '), journalctl(unit).join(' ')];
  return `systemd runs this daemon. ${log} shows why it ended. Run ${start}, ${THEN}`;
}

/** Reads `/proc/locks`. Trying the lock instead could make its real owner fail to take it at that moment. */
async function isLocked(file: string): Promise<boolean> {
  const found = await stat(file, { bigint: true }).catch(() => null);
  // On Btrfs and overlays, /proc/locks names a different device than stat does, so compare only the inode.
  return found !== null && (await readFile('/proc/locks', 'utf8').catch(() => '')).includes(`:${found.ino} `);
}

/** From its start, a restore has a scratch directory inside the fleet's directory, named after its pid. */
async function hasScratch(fleet: string): Promise<boolean> {
  for (const name of await readdir(fleet)) {
    const pid = /^\.idunn-scratch-(\d+)$/.exec(name)?.[1];
    if (pid !== undefined && (await exists(`/proc/${pid}`))) return true;
  }
  return false;
}
