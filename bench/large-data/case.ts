// Measures one size on one file system.
import assert from 'node:assert/strict';
import { rewriteOnePercent } from '../../proofs/lib/large-data/database.ts';
import { bytesIn, type FileSystem } from '../../proofs/lib/large-data/disk.ts';
import { idle } from '../../proofs/lib/large-data/processes.ts';
import { deploy, fillSite, type Site, startSite, takeDailyBackup } from '../../proofs/lib/large-data/site.ts';
import type { Scope } from '../../tests/e2e/lib/fleet.ts';
import { peakMibDuring } from './memory.ts';
import { measureUploads, type Uploads } from './offsite.ts';

export interface Case {
  readonly fileSystem: FileSystem;
  readonly gigabytes: number;
}

export interface Rounds {
  readonly deployments: number;
  readonly dailyBackups: number;
  readonly uploads: number;
}

interface TimedDeployment {
  readonly ms: number;
  readonly longestWaitMs: number;
  readonly peakMib: number;
}

export interface Measured extends Case {
  readonly files: number;
  readonly dataBytes: number;
  readonly databaseBytes: number;
  /** The first makes the first snapshot of this data. */
  readonly deployments: readonly TimedDeployment[];
  /** What the deployments and daily backups have added to the disk, outside the live data. */
  readonly addedBytes: number;
  readonly uploads: Uploads;
  readonly requests: number;
  readonly failedRequests: number;
}

export async function measureCase(scope: Scope, { fileSystem, gigabytes }: Case, rounds: Rounds): Promise<Measured> {
  const note = (text: string): void => console.error(`${fileSystem}, ${gigabytes} GB: ${text}`);
  // The disk has room for more than the aim, so that a miss is measured too.
  const site = await startSite(scope, { fileSystem, diskBytes: (2 * gigabytes + 1) * 1e9, hasMigration: false });
  const { project, disk, volumes, library, clients } = site;
  const databaseBytes = await fillSite(site, gigabytes * 1e9);
  const besideData = async (): Promise<number> => (await disk.usage()).usedBytes - (await bytesIn(volumes));
  const [before, dataBytes] = [await besideData(), await bytesIn(volumes)];
  note(`${library.count} files are written`);

  clients.start();
  let changes = 0;
  async function change(): Promise<void> {
    library.replaceOnePercent();
    await rewriteOnePercent(project, ++changes);
    await disk.usage();
  }
  const deployments: TimedDeployment[] = [];
  for (let version = 1; version <= rounds.deployments; version++) {
    await change();
    const deployment = await timedDeployment(site, version);
    deployments.push(deployment);
    note(
      `deployment ${version}: ${Math.round(deployment.ms)} ms, a wait of ${Math.round(deployment.longestWaitMs)} ms`,
    );
    // The daily backups come between the last deployments, so that retention keeps them all.
    if (rounds.deployments - version >= rounds.dailyBackups) continue;
    await change();
    await takeDailyBackup(site);
  }
  const addedBytes = (await besideData()) - before;
  note('off-site backups');
  const uploads = await measureUploads(scope, site, { rounds: rounds.uploads, change });
  await clients.stop();
  return {
    fileSystem,
    gigabytes,
    files: library.count,
    dataBytes,
    databaseBytes,
    deployments,
    addedBytes,
    uploads,
    requests: clients.requests.length,
    failedRequests: clients.requests.filter(({ isServed }) => !isServed).length,
  };
}

/** Returns once nothing of the deployment runs in the background. */
async function timedDeployment(site: Site, version: number): Promise<TimedDeployment> {
  const { project, clients } = site;
  const time = { begunMs: 0, endedMs: 0 };
  const peakMib = await peakMibDuring(async () => {
    const { isLive, isRehearsed, hasSnapshot, hasPause, outcome, begunMs, endedMs } = await deploy(site, { version });
    assert.ok(isLive && isRehearsed && hasSnapshot, `This deployment lacks a rehearsal or a snapshot: ${outcome}`);
    assert.ok(!hasPause, `This deployment has paused: ${outcome}`);
    Object.assign(time, { begunMs, endedMs });
    await Promise.all([project.drained(), idle()]);
  });
  const waitsMs = clients.requests
    .filter(({ sentMs }) => sentMs >= time.begunMs)
    .map(({ sentMs, answeredMs }) => answeredMs - sentMs);
  return { ms: time.endedMs - time.begunMs, longestWaitMs: Math.max(...waitsMs), peakMib };
}
