// Manages backups that are listed at once but packed later, so that visitors do not wait for the packing. An unpacked
// backup is a directory with a manifest. A packing job records where the plain copy of its data lies.
import { mkdir, rename } from 'node:fs/promises';
import { basename, dirname, join } from 'node:path';
import {
  digestBytes,
  messageOf,
  type Outcome,
  ok,
  parseJsonOrNull,
  type Refusal,
  refusal,
  refused,
  replaceFile,
  syncToDisk,
} from '@idunn/kernel';
import type { CopyContext } from '@idunn/kernel/helper';
import { removeTree } from '@idunn/kernel/ownership';
import { isThere } from '@idunn/kernel/state-files';
import {
  type BackupFacts,
  type BackupFile,
  type BackupManifest,
  backupAt,
  dropUnfinishedParts,
  fileNameOf,
  inParts,
  MANIFEST,
  PART_LIST,
  removeBackup,
  removeLinks,
  runArchiver,
  type Scratch,
  sharedIn,
} from '@idunn/stores';
import { formerOwnersFile } from '@idunn/stores/exact';
import { makeDirectory, namesIn, readIfThere, unlinkIfThere } from '@idunn/system/files';
import { z } from 'zod';
import type { ComposeContext } from '../context.ts';
import { dataDirectory, projectDirectory } from '../names.ts';
import { HELD_PREFIX, snapshotRoot } from './snapshot-place.ts';

const jobSchema = z.object({
  target: z.string(),
  /** The transaction or the grant that took the backup. */
  takenBy: z.string(),
  file: z.string(),
  stateRoot: z.string(),
  /**
   * The directory to pack, laid out like a state root: the snapshot, hard links to what the snapshot was, or the data
   * that a restore has set aside.
   */
  copy: z.string(),
  /** The transaction has ended, so no undo will need the unpacked files. */
  hasEnded: z.literal(true).exactOptional(),
  /** The backup has been read whole. Its `copy` may be half deleted, and must not be packed again. */
  isVerified: z.literal(true).exactOptional(),
  /** For data that a restore has set aside: the files that its backup links. */
  links: z.object({ linked: z.array(z.string()).readonly(), copied: z.array(z.string()).readonly() }).optional(),
});
export type PackingJob = z.infer<typeof jobSchema>;
type UnpackedFacts = BackupFacts &
  Required<Pick<BackupFacts, 'project'>> &
  Pick<BackupManifest, 'entries' | 'contentBytes'>;

const jobsIn = (context: ComposeContext, target: string): string => join(projectDirectory(context, target), 'packing');
const jobFile = (context: ComposeContext, { target, file }: PackingJob): string =>
  join(jobsIn(context, target), `${basename(file)}.json`);

export const holdsSnapshot = ({ copy, stateRoot }: PackingJob): boolean => copy === snapshotRoot({ root: stateRoot });

export const isSetAside = (job: PackingJob): boolean =>
  !holdsSnapshot(job) && !basename(job.copy).startsWith(HELD_PREFIX);

/** Its `copy` must be synced already. */
export const writeJob = (context: ComposeContext, job: PackingJob): Promise<void> =>
  writeDurably(jobFile(context, job), job);

export async function deleteJob(context: ComposeContext, job: PackingJob): Promise<void> {
  await unlinkIfThere(jobFile(context, job));
}

/** Lists a target's backups that wait to be packed, oldest first. */
export async function packingJobs(context: ComposeContext, target: string): Promise<readonly PackingJob[]> {
  const names = (await namesIn(jobsIn(context, target))).filter((name) => name.endsWith('.json')).toSorted();
  const texts = await Promise.all(names.map((name) => readIfThere(join(jobsIn(context, target), name))));
  return texts.flatMap((text) => jobSchema.safeParse(parseJsonOrNull(text ?? '')).data ?? []);
}

/** Lists a backup before it is packed, and syncs it and its job to disk. The copy must be synced already. */
export async function listUnpacked(
  context: ComposeContext,
  { directory, ...order }: Omit<PackingJob, 'file' | 'target'> & { readonly directory: string },
  facts: UnpackedFacts,
): Promise<BackupFile> {
  const job = { ...order, target: facts.target, file: inParts(join(directory, fileNameOf(facts))) };
  // This digest matches no list of parts. So a reader that skips the packing sees a damaged backup, never an empty one.
  const digest = digestBytes(JSON.stringify([job, facts]));
  const manifest: BackupManifest = { ...facts, project: { ...facts.project, unpackedDigest: digest }, digest };
  const draft = join(directory, `.${facts.fleet}_${facts.target}.partial`);
  await Promise.all([removeTree(draft), makeDirectory(jobsIn(context, job.target))]);
  await mkdir(draft, { mode: 0o700 });
  await Promise.all([
    writeJob(context, job).then(() => syncToDisk(projectDirectory(context, job.target))),
    writeDurably(join(draft, PART_LIST), []),
    writeDurably(join(draft, MANIFEST), manifest),
  ]);
  await rename(draft, job.file);
  await syncToDisk(directory);
  return backupAt(job.file);
}

async function writeDurably(file: string, value: object): Promise<void> {
  const written = await replaceFile(file, `${JSON.stringify(value, null, 2)}\n`);
  if (written.kind !== 'durable') throw new Error(written.because);
}

/** Packs the backup and deletes its job. Call it for one job of a target at a time. It is safe to repeat. */
export async function pack(
  context: ComposeContext,
  scratch: Scratch,
  job: PackingJob,
  signal: AbortSignal,
): Promise<Outcome<unknown>> {
  const { target, file, copy } = job;
  try {
    // Keep the job if the state root is missing: its disk may only be unmounted, with the copy still on it (I10).
    if (!isThere(job.stateRoot)) throw new Error(`${job.stateRoot} is missing`);
    const manifest = isThere(join(file, MANIFEST)) ? (await backupAt(file)).manifest : null;
    const isWaiting = manifest !== null && isUnpacked(manifest);
    if (isWaiting && !isThere(dataDirectory({ root: copy }))) {
      context.warn(`${file} is deleted, because ${copy} had gone before it was packed`, target);
      await removeBackup(file);
    } else if (manifest !== null && job.isVerified !== true) {
      const helper = scratch.contextOf(`pack-${target}`, signal);
      const packed = isWaiting ? await packParts(job, manifest, helper) : ok(null);
      const whole = packed.ok && isSetAside(job) ? await verifyOrRepack(job, manifest, helper) : packed;
      if (!whole.ok) return notPacked(file, whole.refusal.reason.replace(/^[^:]*: |\.$/g, ''), whole.refusal.code);
      if (isSetAside(job)) await writeJob(context, { ...job, isVerified: true });
    }
    // Delete the data that a restore has set aside only if a backup now contains it.
    if (isSetAside(job) ? manifest !== null : !holdsSnapshot(job)) await removeLinks(copy);
    await unlinkIfThere(formerOwnersFile(copy));
    await deleteJob(context, job);
    return ok(null);
  } catch (error) {
    return notPacked(file, messageOf(error));
  }
}

async function packParts(job: PackingJob, manifest: BackupManifest, helper: CopyContext): Promise<Outcome<unknown>> {
  const {
    entries: _entries,
    contentBytes: _bytes,
    digest: _digest,
    holeBytes: _holes,
    linked: _linked,
    ...facts
  } = manifest;
  const { copy: root, file, links } = job;
  const orders = { root, file, facts, shared: sharedIn(dirname(file), facts), renewsParts: !isSetAside(job), links };
  const packed = await runArchiver({ kind: 'pack-exact-parts', ...orders }, helper);
  // The archiver may have been stopped after its last step.
  if (!packed.ok && isUnpacked((await backupAt(file)).manifest)) await dropUnfinishedParts(orders);
  return packed;
}

/**
 * The backup of replaced data is the undo of its restore, and that data is deleted next. So all of the backup is read
 * first, also what it shares with others. If that is damaged, nothing is shared any more.
 */
async function verifyOrRepack(
  job: PackingJob,
  manifest: BackupManifest,
  helper: CopyContext,
): Promise<Outcome<unknown>> {
  const check = () => runArchiver({ kind: 'check-exact', file: job.file }, helper);
  const checked = await check();
  if (checked.ok || helper.signal.aborted || !isThere(dataDirectory({ root: job.copy }))) return checked;
  await removeTree(sharedIn(dirname(job.file), manifest));
  const packed = await packParts(job, manifest, helper);
  return packed.ok ? check() : packed;
}

export const isUnpacked = ({ digest, project }: BackupManifest): boolean => digest === project?.unpackedDigest;

function notPacked(file: string, because: string, code: Refusal['code'] = 'backup-failed'): Outcome<never> {
  const remedy = `Remove the cause, such as a full disk, and try again. To give that backup up, delete ${file}.`;
  return refused(refusal(code, `The backup ${file} could not be packed: ${because}.`, { remedy }));
}
