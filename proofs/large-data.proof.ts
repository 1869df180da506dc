import { rmSync } from 'node:fs';
import { relative } from 'node:path';
import { enterComposeHost, hostFile } from '../tests/e2e/lib/compose-host.ts';
import type { Scope } from '../tests/e2e/lib/fleet.ts';
import { NO_MINIO, startMinio } from '../tests/e2e/lib/minio.ts';
import { NO_RESTIC, putResticOnPath } from '../tests/e2e/lib/restic.ts';
import { inventoryOf } from './lib/large-data/audit.ts';
import { COPIES, type Copy } from './lib/large-data/copies.ts';
import { bytesIn } from './lib/large-data/disk.ts';
import { FAULTS, type Fault, type Struck, strike } from './lib/large-data/faults.ts';
import { fillSite, loseServer, NAME, noSite, startSite, takeDailyBackup } from './lib/large-data/site.ts';
import { Stage } from './lib/large-data/stage.ts';
import { type Claim, claim, type Proof, type ProofRun, round } from './lib/proof.ts';
import { withScope } from './lib/stage.ts';

const DISK_BYTES = 1.5 * 2 ** 30;
const DATA_SHARE = 0.6;
const QUICK_COPIES = ['undo'];
/** A short copy may be over before the proof has seen it. */
const ATTEMPTS = 3;
const LEAST_WRITES = 100;
const CONSENT = 'hard-links:uploads';
const DAMAGE = /migration \d+ has done its damage/;

export const proof: Proof = {
  name: 'large-data',
  promise:
    'Data that fills 60 % of its disk keeps its rehearsals, undos and restores by consent to hard links, also if the disk fills up or the daemon dies.',
  skip: noSite('ext4') || NO_MINIO || NO_RESTIC,
  async run(run) {
    await enterComposeHost();
    putResticOnPath();
    return withScope((scope) => measure(scope, run));
  },
};

function chosenCopies(isQuick: boolean): readonly Copy[] {
  const all = COPIES.map(({ name }) => name);
  const names = process.env['IDUNN_COPIES']?.split(',') ?? (isQuick ? QUICK_COPIES : all);
  if (!names.every((name) => all.includes(name))) throw new Error(`IDUNN_COPIES takes some of ${all.join(',')}.`);
  return COPIES.filter(({ name }) => names.includes(name));
}

async function measure(scope: Scope, { quick, note }: ProofRun): ReturnType<Proof['run']> {
  const copies = chosenCopies(quick);
  const minio = await startMinio(scope);
  const access = [minio.url, '--key', hostFile('offsite.key'), '--credentials-file', minio.credentialsFile];
  const site = await startSite(scope, {
    fileSystem: 'ext4',
    diskBytes: DISK_BYTES,
    hasMigration: true,
  });
  const { totalBytes } = await site.disk.usage();
  const databaseBytes = await fillSite(site, DATA_SHARE * totalBytes);
  const dataBytes = await bytesIn(site.volumes);
  const stage = new Stage(site, note);
  stage.expected = await inventoryOf(site);
  site.clients.start();
  note(`${site.library.count} files and the database fill ${Math.round(dataBytes / 1e6)} MB`);

  const claims: Claim[] = [];
  let faults = 0;
  async function everything(): Promise<true> {
    claims.push(await consent(stage));
    claims.push(await protection(stage, 'at first'), await undo(stage), await deletedUpload(stage));
    await site.project.must('offsite', 'init', ...access);
    await site.project.must('offsite', 'backup');
    for (const copy of copies) {
      for (const fault of FAULTS) {
        const { isHit, hasServed } = await interrupt(stage, copy, fault);
        if (isHit) faults++;
        if (!copy.stopsProject) claims.push(claim(`${copy.name}: visitors were served with ${fault}`, hasServed));
      }
    }
    claims.push(await protection(stage, 'after the faults'));
    claims.push(await newServer(stage, access), await harmfulRehearsal(stage));
    return true;
  }
  const hasEnded = await everything().catch((error: unknown) => note(String(error)));

  const figures = {
    diskMb: Math.round(totalBytes / 1e6),
    dataShare: round(dataBytes / totalBytes),
    databaseShare: round(databaseBytes / dataBytes),
    files: site.library.count,
    writes: site.clients.writes,
    faults,
    lost: stage.lost.size,
    stuckDown: stage.stuckDown.length,
    unequal: stage.unequal,
  };
  return {
    figures,
    claims: [
      claim('the proof ran to its end', hasEnded === true),
      claim('the data filled 60 % of the disk', figures.dataShare >= DATA_SHARE),
      claim('clients wrote throughout', figures.writes >= LEAST_WRITES),
      claim('each fault struck during each copy', faults === copies.length * FAULTS.length),
      claim('no acknowledged write was lost', figures.lost === 0),
      claim('the project always came back by itself', figures.stuckDown === 0),
      claim('the data always kept its content, owners and modes', figures.unequal.length === 0),
      ...claims,
    ],
  };
}

/** No copy of this much data fits, so Idunn may keep only hard links to it. */
async function consent(stage: Stage): Promise<Claim> {
  const { isLive, outcome } = await stage.deploy();
  const hasAsked = !isLive && outcome.includes(CONSENT);
  if (!hasAsked) stage.note(outcome);
  await stage.site.project.must('up', NAME, '--accept', CONSENT);
  const isEqual = await stage.check('the consent to hard links');
  return claim('Idunn asked before a deployment relied on hard links', hasAsked && isEqual);
}

async function protection(stage: Stage, when: string): Promise<Claim> {
  const { isLive, isRehearsed, hasSnapshot, outcome } = await stage.deploy();
  const isProtected = isLive && isRehearsed && hasSnapshot;
  if (!isProtected) stage.note(outcome);
  await stage.recover(`a deployment ${when}`);
  const tried = await stage.site.project.idunn('backup', NAME, '--try', await takeDailyBackup(stage.site));
  if (tried.code !== 0) stage.note(tried.err + tried.out);
  await stage.check(`a deployment and a backup ${when}`);
  const says = `${when}, a deployment had its rehearsal and its snapshot, and a daily backup passed its test restore`;
  return claim(says, isProtected && tried.code === 0);
}

async function undo(stage: Stage): Promise<Claim> {
  const { isLive, isRehearsed, hasSnapshot, outcome } = await stage.deploy({ fails: 'live' });
  const hasFailedLive = !isLive && isRehearsed && hasSnapshot && DAMAGE.test(outcome);
  if (!hasFailedLive) stage.note(outcome);
  const isEqual = await stage.check('a migration that fails live');
  return claim('a migration passed its rehearsal, failed live, and was undone', hasFailedLive && isEqual);
}

async function deletedUpload(stage: Stage): Promise<Claim> {
  const { project, library, volumes } = stage.site;
  rmSync(library.largeFile());
  await project.must('restore', NAME, '--latest', '--path', relative(volumes, library.largeFile()));
  return claim('a deleted upload came back from a backup', await stage.check('the restore of one upload'));
}

async function interrupt(stage: Stage, copy: Copy, fault: Fault): Promise<Struck> {
  const step = `${copy.name} with ${fault}`;
  let struck: Struck = { isHit: false, hasServed: false };
  for (let attempt = 1; attempt <= ATTEMPTS && !struck.isHit; attempt++) {
    const result = await copy.cause(stage, async (work) => {
      struck = await strike(stage.site, fault, (seen) => copy.isSeen(seen, stage.site), work);
    });
    stage.note(`${step}${struck.isHit ? '' : ', which missed it'}: ${result}`);
    await stage.check(step);
  }
  return struck;
}

async function newServer(stage: Stage, access: readonly string[]): Promise<Claim> {
  const { project, clients } = stage.site;
  const backupBegunMs = performance.now();
  await project.must('offsite', 'backup');
  await clients.stop();
  clients.forgetSince(backupBegunMs);
  await loseServer(stage.site);
  await project.must('offsite', 'restore', ...access, '--yes', '--no-setup');
  clients.start();
  return claim('an empty server got equal data from the bucket alone', await stage.check('a new server'));
}

/** This comes last, because Idunn may stop sharing the files of a folder in which it has seen one overwritten. */
async function harmfulRehearsal(stage: Stage): Promise<Claim> {
  const { isLive, hasSnapshot, outcome } = await stage.deploy({ fails: 'always' });
  const isStoppedOnCopy = !isLive && !hasSnapshot && DAMAGE.test(outcome);
  if (!isStoppedOnCopy) stage.note(outcome);
  const isEqual = await stage.check('a migration that fails on the copy');
  return claim('a rehearsal that deleted and overwrote uploads changed nothing live', isStoppedOnCopy && isEqual);
}
