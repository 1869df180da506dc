// The fixture of the proof and the benchmark: a project with PostgreSQL and many uploads, whose fleet has one disk.
import assert from 'node:assert/strict';
import { mkdtemp, readFile, rename, writeFile } from 'node:fs/promises';
import { basename, dirname, join } from 'node:path';
import { endFleet } from '../../../scripts/lib/end-fleet.mjs';
import { docker, hostFile, NO_COMPOSE_HOST, noImages } from '../../../tests/e2e/lib/compose-host.ts';
import { addProject, composeFleet, type Project, removeContainers } from '../../../tests/e2e/lib/compose-project.ts';
import type { Fleet, Scope } from '../../../tests/e2e/lib/fleet.ts';
import { until } from '../../../tests/e2e/lib/until.ts';
import { Clients } from './clients.ts';
import { addRows } from './database.ts';
import { bytesIn, Disk, type FileSystem, noDisk, run } from './disk.ts';
import { POSTGRES, projectFiles, type Release, releaseFile } from './files.ts';
import { Library } from './library.ts';
import { idle } from './processes.ts';

export const NAME = 'photos';
/** An empty PostgreSQL takes 40 MB with its log, and 16 MB more once it has written a little. */
const LOG_GROWTH_BYTES = 16 * 2 ** 20;
/** At a small size, PostgreSQL gets more than a tenth of the data, so that it has rows at all. */
const LEAST_ROW_BYTES = 10e6;

export const noSite = (fileSystem: FileSystem): string | false =>
  NO_COMPOSE_HOST || noImages(POSTGRES) || noDisk(fileSystem);

export interface Site {
  readonly project: Project;
  /** Holds the data, the backups and all of Idunn's files. Docker's images lie elsewhere. */
  readonly disk: Disk;
  readonly volumes: string;
  readonly library: Library;
  readonly clients: Clients;
}

export interface SiteOrder {
  readonly fileSystem: FileSystem;
  readonly diskBytes: number;
  readonly hasMigration: boolean;
}

/** Takes the project live with default settings. It has no data yet, and its clients have not started. */
export async function startSite(scope: Scope, { fileSystem, diskBytes, hasMigration }: SiteOrder): Promise<Site> {
  const disk = new Disk(hostFile('disk'), fileSystem, diskBytes);
  await disk.mount();
  scope.after(async () => disk.discard());
  const fleet = await composeFleet(scope, undefined, disk.directory);
  await mountRuntime(fleet);
  scope.after(async () => {
    await fleet.end();
    await removeContainers(fleet);
    if (!scope.passed) scope.diagnostic(await daemonLog(fleet.work));
    // That is much faster than deleting every file.
    disk.discard();
  });
  await fleet.daemon();
  const project = await addProject(fleet, NAME, projectFiles(hasMigration), await mkdtemp(hostFile('laptop-')));
  await project.firstUp();
  await until(() => dailyBackups(project), hasAny, { againMs: 500 });
  await idle();
  const volumes = join(await project.stateRoot(), 'data/volumes');
  const clients = new Clients(await project.url());
  scope.after(() => clients.stop());
  return { project, disk, volumes, library: new Library(join(volumes, 'uploads/library')), clients };
}

/** A server has its runtime directory in memory. */
const mountRuntime = ({ runtime }: Fleet): Promise<string> =>
  run('mount', '--mkdir', '-t', 'tmpfs', '-o', 'mode=700', 'tmpfs', runtime);

/** Leaves a server with no process of Idunn, no container or image, and an empty disk of the same size. */
export async function loseServer({ project: { fleet }, disk }: Site): Promise<void> {
  await endFleet({ fleet: fleet.directory, runtime: fleet.runtime, graceMs: 0 });
  await removeContainers(fleet);
  await docker('system', 'prune', '--all', '--volumes', '--force');
  disk.discard();
  await disk.mount();
  await mountRuntime(fleet);
}

const hasAny = (files: readonly string[]): boolean => files.length > 0;

const daemonLog = (work: string): Promise<string> =>
  readFile(join(work, 'logs/daemon.log'), 'utf8').then((text) => text.split('\n').slice(-25).join('\n'), String);

/** Grows the data to `bytes`, of which PostgreSQL's volume has a tenth. Returns what that volume has. */
export async function fillSite({ project, volumes, library }: Site, bytes: number): Promise<number> {
  const emptyBytes = (await bytesIn(join(volumes, 'db'))) + LOG_GROWTH_BYTES;
  await addRows(project, Math.max(bytes / 10 - emptyBytes, LEAST_ROW_BYTES));
  const databaseBytes = await bytesIn(join(volumes, 'db'));
  library.fill(bytes - databaseBytes);
  return databaseBytes;
}

export interface Deployment {
  readonly isLive: boolean;
  readonly isRehearsed: boolean;
  readonly hasSnapshot: boolean;
  readonly hasPause: boolean;
  /** The command's start and end, on this process's performance clock. */
  readonly begunMs: number;
  readonly endedMs: number;
  /** Its last line, or its error. */
  readonly outcome: string;
}

interface OutcomeLine {
  readonly migration?: {
    readonly backup?: string | null;
    readonly overlap?: boolean;
    readonly database?: { readonly untried?: string };
  } | null;
}

/** Commits the release, and runs `idunn up`. */
export async function deploy({ project }: Site, release: Release): Promise<Deployment> {
  await project.commit(releaseFile(release));
  const begunMs = performance.now();
  // A full disk may end the rehearsal. `isRehearsed` says whether the consent was needed.
  const consents = ['--accept=unrehearsed', ...(release.fails === 'live' ? ['--accept=loss:notes'] : [])];
  const { code, out, err } = await project.idunn('up', NAME, '--json', ...consents);
  const last = out.trimEnd().split('\n').at(-1) ?? '';
  const { migration } = (last.startsWith('{') ? JSON.parse(last) : {}) as OutcomeLine;
  return {
    isLive: code === 0,
    isRehearsed: migration?.database !== undefined && migration.database.untried === undefined,
    hasSnapshot: Boolean(migration?.backup),
    hasPause: migration?.overlap !== true,
    begunMs,
    endedMs: performance.now(),
    outcome: last + err,
  };
}

/** The files of the scheduled backups. Listing them also applies a changed schedule. */
async function dailyBackups(project: Project): Promise<string[]> {
  const { code, out, err } = await project.idunn('backup', NAME, '--list', '--json');
  assert.equal(code, 0, err + out);
  const { backups } = JSON.parse(out) as { backups: { file: string; kind: string }[] };
  return backups.filter(({ kind }) => kind === 'scheduled').map(({ file }) => file);
}

/**
 * Has the scheduler take the daily backup now, and runs `meanwhile` with a test for its end. Returns that backup's
 * file, if there is one by then.
 *
 * A schedule fires at most once a minute, but a first backup is due at once, and a renamed backup does not count. So
 * the earlier ones get other names meanwhile, and another minute in the schedule makes the daemon look again.
 */
export async function withDailyBackup(
  { project }: Site,
  meanwhile: (isTaken: () => Promise<boolean>) => Promise<unknown>,
): Promise<string | undefined> {
  const earlier = await dailyBackups(project);
  const aside = (file: string): string => join(dirname(file), `earlier-${basename(file)}`);
  for (const file of earlier) await rename(file, aside(file));
  const binding = join(project.fleet.directory, `bindings/${NAME}.toml`);
  const nextMinute = (minute: string): string => String((Number(minute) + 1) % 60);
  await writeFile(binding, (await readFile(binding, 'utf8')).replace(/(?<=backup_schedule = ")\d+/, nextMinute));
  const taken = async (): Promise<string | undefined> =>
    (await dailyBackups(project)).find((file) => !earlier.map(aside).includes(file));
  try {
    await meanwhile(async () => (await taken()) !== undefined);
    return await taken();
  } finally {
    for (const file of earlier) await rename(aside(file), file);
  }
}

/** Returns the backup's file, once nothing of it runs any more. */
export async function takeDailyBackup(site: Site): Promise<string> {
  const file = await withDailyBackup(site, (isTaken) =>
    until(async () => (await isTaken()) || idle().then(isTaken), Boolean, { limitMs: 30_000 }),
  );
  await idle();
  return file ?? assert.fail('the daily backup has vanished');
}
