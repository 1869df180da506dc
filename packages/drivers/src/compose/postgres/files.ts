import { chmod, chown, lstat, readdir, rename, writeFile } from 'node:fs/promises';
import { removeTree } from '@idunn/kernel/ownership';
import { MODES, makeOpenDirectory, walk } from '../run/pinned.ts';
import { below } from '../run/storage.ts';

/** The files that belong to one version's cluster. Other files, such as settings and certificates, are kept. */
const OF_CLUSTER = new Set(
  `PG_VERSION backup_label.old backup_manifest base current_logfiles global pg_commit_ts pg_dynshmem pg_logical
  pg_multixact pg_notify pg_replslot pg_serial pg_snapshots pg_stat pg_stat_tmp pg_subtrans pg_tblspc pg_twophase
  pg_wal pg_xact postmaster.opts postmaster.pid`.split(/\s+/),
);

const MOVED = 'moved-by-an-upgrade';

/** Deletes the cluster in `from`, and moves the other files to `to`. No container may have either mounted. */
export async function clearCluster(data: string, from: string, to: string): Promise<void> {
  await using source = await walk(data, from);
  if (!source.isWhole || !source.found?.status.isDirectory()) throw new Error(`${from} is no directory`);
  const { path, status } = source.found;
  if ((await lstat(`${path}/pg_wal`)).isSymbolicLink()) throw new Error('its pg_wal lies in another directory');
  for (const name of OF_CLUSTER) await removeTree(`${path}/${name}`);
  if (from === to) return;
  await using destination = await walk(data, to, makeOpenDirectory);
  if (!destination.isWhole || !destination.found?.status.isDirectory()) throw new Error(`${to} is no directory`);
  for (const name of await readdir(path)) {
    if (below(`${from}/${name}`, to) === null) await rename(`${path}/${name}`, `${destination.found.path}/${name}`);
  }
  // Leave a file here, so that the old version cannot start empty: initdb refuses a non-empty directory (C4).
  await writeFile(`${path}/${MOVED}`, '', { flag: 'wx' });
  await chown(destination.found.path, status.uid, status.gid);
  // Open up the old directory, because the new one may lie inside it and the new image may use another user.
  await chmod(path, MODES.directory);
}
