// Each kind of copy: how a user causes it, and how it shows among the processes.
import { existsSync, rmSync, statSync } from 'node:fs';
import { join } from 'node:path';
import { differences, inventoryOf } from './audit.ts';
import { sql } from './database.ts';
import type { Seen, Strike } from './faults.ts';
import { idle } from './processes.ts';
import { NAME, type Site, takeDailyBackup, withDailyBackup } from './site.ts';
import type { Stage } from './stage.ts';

export interface Copy {
  readonly name: string;
  /** The project is stopped for this copy. During any other it must serve, whatever the fault. */
  readonly stopsProject?: true;
  readonly isSeen: (seen: Seen, site: Site) => boolean;
  /** Returns what became of the work, in a few words. */
  readonly cause: (stage: Stage, strike: Strike) => Promise<string>;
}

const hasOpen = ({ files }: Seen, path: RegExp): boolean => files.some((file) => path.test(file));
/** The failing migration gives the first albums to this user. */
const MIGRATED_OWNER = 7;
const isMigrated = ({ library }: Site): boolean =>
  statSync(library.firstAlbum(), { throwIfNoEntry: false })?.uid === MIGRATED_OWNER;
const SNAPSHOT = /\/\.idunn-(?:snapshot|held-[^/]+)\/data\//;
const UNPACKED = /\/state\/data\/volumes\//;
const VOLUMES = /\/data\/volumes\//;
const isPacking = (seen: Seen): boolean => seen.command.includes('/archiver.') && hasOpen(seen, SNAPSHOT);

const deployment =
  (release: Parameters<Stage['deploy']>[0] = {}): Copy['cause'] =>
  async (stage, strike) => {
    const deployed = stage.deploy(release);
    await strike(deployed.then(idle));
    const { isLive, isRehearsed, outcome } = await deployed;
    if (isLive) return isRehearsed ? 'live' : 'live, not rehearsed';
    return /"reason":"(.{0,200})/.exec(outcome)?.[1] ?? outcome;
  };

async function dailyBackup({ site }: Stage, strike: Strike): Promise<string> {
  // The listing applies the schedule. A backup that fails is not tried again for minutes.
  const file = await withDailyBackup(site, (isTaken) => strike(isTaken().then(idle)).then(idle));
  return file === undefined ? 'no backup' : 'backed up';
}

async function command({ project }: Site, strike: Strike, ...words: readonly string[]): Promise<string> {
  const ran = project.idunn(...words);
  await strike(ran);
  const { code, err, out } = await ran;
  return code === 0 ? 'done' : (err + out).trim().slice(-300);
}

/** The restore happens whole or not at all. If not at all, it must work when it is typed again. */
async function restore(stage: Stage, strike: Strike): Promise<string> {
  const { site } = stage;
  const backupBegunMs = performance.now();
  const words = ['restore', NAME, '--from', await takeDailyBackup(site)];
  const backedUp = stage.expected;
  rmSync(site.library.largeFile());
  await sql(site.project, 'DELETE FROM notes WHERE id % 50 = 0');
  const damaged = await inventoryOf(site);

  const result = await command(site, strike, ...words);
  await stage.recover('a restore with a fault');
  if (differences(damaged, await inventoryOf(site)).length === 0) {
    stage.expected = damaged;
    await stage.audit('a restore that did not happen');
    await site.project.must(...words);
  }
  site.clients.forgetSince(backupBegunMs);
  stage.expected = backedUp;
  return result;
}

export const COPIES: readonly Copy[] = [
  { name: 'rehearsal', isSeen: (seen) => hasOpen(seen, /\/trial\/data\//), cause: deployment() },
  {
    name: 'snapshot',
    isSeen: (seen) => seen.command.includes('/data-copier.') && hasOpen(seen, SNAPSHOT),
    cause: deployment(),
  },
  { name: 'packing', isSeen: isPacking, cause: deployment() },
  { name: 'backup', isSeen: isPacking, cause: dailyBackup },
  {
    name: 'upload',
    isSeen: (seen) => seen.command.includes(`--tag=${NAME}`) && hasOpen(seen, SNAPSHOT),
    cause: ({ site }, strike) => command(site, strike, 'offsite', 'backup'),
  },
  {
    name: 'undo',
    stopsProject: true,
    isSeen: (seen, site) => isMigrated(site) && hasOpen(seen, VOLUMES),
    cause: deployment({ fails: 'live' }),
  },
  // A restore unpacks its backup while the project serves, and then stops it to put the files in place.
  { name: 'unpacking', isSeen: (seen) => hasOpen(seen, UNPACKED), cause: restore },
  {
    name: 'restore',
    stopsProject: true,
    isSeen: (_, { volumes }) => existsSync(join(volumes, '../../.idunn-incoming')),
    cause: restore,
  },
];
