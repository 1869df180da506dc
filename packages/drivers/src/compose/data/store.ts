// Manages a project's backups. All are packed from its snapshot, which may be changed only under the state's lock, that
// is, inside `backup.inTurn`.
import { dirname, join } from 'node:path';
import type { LeasePort } from '@idunn/authority';
import type { StateContract } from '@idunn/config';
import {
  acceptFlags,
  asking,
  type Digest,
  messageOf,
  type Outcome,
  ok,
  type Refusal,
  refused,
  unanswered,
} from '@idunn/kernel';
import { backgroundWork } from '@idunn/kernel/helper';
import { removeTree } from '@idunn/kernel/ownership';
import { isThere } from '@idunn/kernel/state-files';
import {
  type BackupDriver,
  type HeldCopy,
  hasLiveFiles,
  listBackups,
  removeLinks,
  removeUnshared,
  runArchiver,
  type StorePort,
} from '@idunn/stores';
import { INDEX_FILE, OUTSIDE } from '@idunn/stores/exact';
import { namesIn, unlinkIfThere } from '@idunn/system/files';
import type { ComposeContext } from '../context.ts';
import { countLiveRows } from '../counts/of-backup.ts';
import { addPlainProject } from '../move/move-out.ts';
import { stagingRoot } from '../move/note.ts';
import { copiedPlaces, lackNotes, updatePlaces } from '../outside/record.ts';
import { dropTrialCopy } from '../trial/copy.ts';
import { factsOfCopy } from './facts.ts';
import { hardLinkQuestions } from './folders/choose.ts';
import { FolderLinks, largeFoldersOf, readSeen } from './folders/seen.ts';
import { deviceOf } from './folders/warnings.ts';
import { SnapshotHolds } from './holds.ts';
import { isSetAside, type PackingJob, pack, packingJobs, writeJob } from './packing.ts';
import { type ProjectCopyRequest, ProjectDataCopy } from './project-copy.ts';
import { ROOM_OR_OFFSITE, withCopiedFolders } from './refusals.ts';
import { snapshotPaths, snapshotRoot } from './snapshot-place.ts';

export interface ProjectStoreDeps {
  readonly context: ComposeContext;
  readonly backup: BackupDriver;
  readonly lease: Pick<LeasePort, 'read'>;
  /** The directory for a target's backups. `backupRoot` is that of the request. */
  readonly directoryOf: (target: string, backupRoot?: string) => Promise<string>;
}

interface SnapshotUpdate extends Pick<ProjectCopyRequest, 'target' | 'isDurable' | 'writtenIn' | 'outside'> {
  readonly state: StateContract;
  /** Visitors are waiting, so there is no time for a second try. */
  readonly isPaused?: boolean;
}

const lacksRoom = ({ code }: Refusal): boolean =>
  code === 'backup-no-space' || backgroundWork.getStore()?.lacksDisk() === true;

/** Backups that wait to be packed keep the room of the deleted snapshot, so the advice names them. */
function withWaiting(why: Refusal, jobs: readonly PackingJob[]): Refusal {
  if (jobs.length === 0) return why;
  const files = jobs.map(({ file }) => file).join(', ');
  return { ...why, remedy: `${why.remedy} Or give up the backups that are not packed yet, by deleting ${files}.` };
}

export class ProjectStore {
  readonly deps: ProjectStoreDeps;
  readonly holds: SnapshotHolds;
  readonly #closed = new AbortController();

  constructor(deps: ProjectStoreDeps) {
    this.deps = deps;
    this.holds = new SnapshotHolds(deps.context);
  }

  /** The store port for `BackupDriver.take`, which calls `snapshot` under the state's lock. */
  storeOf(release: Digest | undefined): Pick<StorePort, 'snapshot'> {
    return {
      snapshot: async ({ state, launch, about, shared, sharedIfLinked, accept }, { signal }) => {
        const backupRoot = shared ?? sharedIfLinked;
        const places = await updatePlaces(this.deps.context, { target: about.target, state, launch, backupRoot });
        if (!places.ok) return places;
        // The count comes first, so that the copy cannot be older than the rows that its manifest expects.
        const rows = await countLiveRows(this.deps.context, about.target, signal);
        const copied = await this.updateSnapshot({ target: about.target, state }, signal, (copy) => copy.complete());
        if (!copied.ok) return copied;
        const unaccepted = await this.#whyNoHardLinks(about.target, state, backupRoot, accept);
        if (unaccepted !== null) return refused(unaccepted);
        const facts = await factsOfCopy(this.deps.context, { state, release }, copied.value);
        const root = snapshotRoot(state);
        const lacks = await addPlainProject(this.deps.context, { target: about.target, release, launch, root }, signal);
        const held = this.holds.hold(state);
        const read: HeldCopy['read'] = (...how) => this.#inPackingTurn(state.root, () => held.read(...how));
        const hasLinks = copied.value.linkedBytes > 0;
        const isInParts = shared !== undefined || (hasLinks && sharedIfLinked !== undefined);
        const exactCopy = isInParts ? { ...held, read } : held;
        const project = { ...facts.project, ...(Object.keys(rows).length > 0 && { rows }) };
        return ok({ project, flaws: [...facts.flaws, ...lackNotes(state), ...lacks], exactCopy, hasLinks });
      },
    };
  }

  /**
   * Lets `update` change the snapshot. Call it under the state's lock. If the disk runs short, the snapshot is deleted,
   * so that the running containers get that room back. Only the files that backups have too stay for the next one.
   */
  async updateSnapshot<T>(
    { target, state, isDurable = false, isPaused = false, writtenIn, outside = copiedPlaces(state) }: SnapshotUpdate,
    signal: AbortSignal,
    update: (copy: ProjectDataCopy) => Promise<Outcome<T>>,
  ): Promise<Outcome<T>> {
    const { context } = this.deps;
    const freed = await this.#free(target, state, signal);
    if (!freed.ok) return freed;
    const links = new FolderLinks(context, target, state);
    const request = { target, ...snapshotPaths(state), isDurable, writtenIn, outside, links };
    for (let isLastTry = isPaused; ; isLastTry = true) {
      const updated = await update(new ProjectDataCopy(context, request, signal));
      if (updated.ok || !lacksRoom(updated.refusal)) return updated;
      await unlinkIfThere(join(snapshotRoot(state), INDEX_FILE));
      await removeUnshared(snapshotRoot(state));
      // The next backup then measures the outside places again, and goes on without one that has outgrown the disk.
      await removeTree(join(snapshotPaths(state).to, OUTSIDE));
      if (isLastTry || signal.aborted) {
        const why = withCopiedFolders(updated.refusal, await largeFoldersOf(context, target, state));
        return refused(withWaiting(why, await packingJobs(context, target)));
      }
      // The second try has the room of the rehearsal's copy. If that is too little, it names the sizes at once.
      await dropTrialCopy(context, target);
    }
  }

  /** Packs the backup `file`, if that still waits for it. */
  async packWaiting(target: string, signal: AbortSignal, file: string): Promise<Outcome<unknown>> {
    const job = (await packingJobs(this.deps.context, target)).find((one) => one.file === file);
    return job === undefined ? ok(null) : this.#pack(job, signal);
  }

  /**
   * Packs backups in the background, after a transaction has ended. Without one, it packs what an earlier daemon has
   * left. Never rejects.
   */
  async packLater(ended?: string): Promise<void> {
    const { context } = this.deps;
    try {
      for (const target of await namesIn(join(context.directories.state, 'projects'))) {
        const jobs = await packingJobs(context, target);
        const own = jobs.filter(({ takenBy }) => ended !== undefined && takenBy.startsWith(ended));
        if (ended !== undefined && own.length === 0) continue;
        for (const job of own)
          await this.holds.interruptJob(job, (now) => writeJob(context, { ...now, hasEnded: true }));
        // The newest snapshot may belong to a transaction that still runs. Its undo needs no room while it is unpacked.
        const due = jobs.filter((job) => job !== jobs.at(-1) || job.hasEnded || own.includes(job) || isSetAside(job));
        if (due.length > 0) await this.#packInBackground(target, due);
      }
    } catch (error) {
      context.warn(`a backup could not be packed: ${messageOf(error)}`);
    }
  }

  /**
   * Gives the backups in a directory their own files, where they have hard links to the live data and a copy now fits.
   * Call it after a snapshot, whose copies they then share. Never rejects.
   */
  async unshareBackups(target: string, stateRoot: string, directory: string): Promise<void> {
    const [{ context, backup }, { signal }] = [this.deps, this.#closed];
    const unshare = async (stop: AbortSignal): Promise<Outcome<unknown>> => {
      const { hardLinked } = await readSeen(context, target);
      const orders = { kind: 'unshare-backups', target, stateRoot, directory, hardLinked } as const;
      return runArchiver(orders, backup.scratch.contextOf(`unshare-${target}`, stop));
    };
    try {
      if (!(await listBackups(directory, target)).backups.some(({ manifest }) => hasLiveFiles(manifest))) return;
      const inTurn = (stop: AbortSignal) => this.#inPackingTurn(stateRoot, () => unshare(stop));
      const unshared = await context.inBackground('backup', signal, inTurn, { directories: [directory] });
      if (!unshared.ok && !signal.aborted) context.warn(unshared.refusal.reason, target);
    } catch (error) {
      context.warn(`the earlier backups could not get their own files: ${messageOf(error)}`, target);
    }
  }

  /** Deletes the snapshot and the rehearsal's copy of a removed project. Its backups stay, so they are packed first. */
  async dropSnapshot(target: string, state: Pick<StateContract, 'root'>): Promise<void> {
    const [{ context, backup }, { signal }] = [this.deps, this.#closed];
    await this.#packAll(await packingJobs(context, target), signal);
    await removeTree(stagingRoot(state));
    // Only that copy knows where its links lie, also in the state roots of other projects.
    await dropTrialCopy(context, target);
    await backup.inTurn(state.root, async () => {
      await this.holds.released(state);
      if (isThere(snapshotRoot(state)) && (await this.#free(target, state, signal)).ok)
        await removeLinks(snapshotRoot(state));
    });
  }

  /** Stops the packing. The next daemon takes it up again. */
  close(): void {
    this.#closed.abort();
  }

  /** A backup in parts on the data's disk takes the snapshot's hard links as they are. Any other has every byte. */
  async #whyNoHardLinks(
    target: string,
    state: StateContract,
    shared: string | undefined,
    accept: readonly string[] | undefined,
  ): Promise<Refusal | null> {
    if (shared === undefined || (await deviceOf(dirname(shared))) !== (await deviceOf(state.root))) return null;
    const seen = await readSeen(this.deps.context, target);
    const folders = seen.hardLinked.filter((folder) => !seen.unasked.includes(folder));
    const questions = unanswered(hardLinkQuestions(state.folderLinks, seen, folders), accept);
    if (questions.length === 0) return null;
    const flags = acceptFlags(questions.map(({ consent }) => consent));
    const why = asking('backup-no-space', questions);
    return { ...why, remedy: `${ROOM_OR_OFFSITE} To go on with hard links: idunn up ${target} ${flags}` };
  }

  async #free(target: string, state: Pick<StateContract, 'root'>, signal: AbortSignal): Promise<Outcome<unknown>> {
    const unmoved = await this.holds.free(target, state, signal);
    if (!unmoved.ok) return unmoved;
    for (const job of unmoved.value) {
      const packed = await this.#pack(job, signal);
      if (!packed.ok) return packed;
    }
    return ok(null);
  }

  /** The backups' disk may be that of the live data, so the packing stops before it is full. */
  async #packInBackground(target: string, jobs: readonly PackingJob[]): Promise<void> {
    const [{ context }, { signal }] = [this.deps, this.#closed];
    const directories = [...new Set(jobs.map(({ file }) => dirname(file)))];
    const packed = await context.inBackground('backup', signal, (stop) => this.#packAll(jobs, stop), { directories });
    if (!packed.ok && !signal.aborted) context.warn(packed.refusal.reason, target);
    const newest = jobs.at(-1);
    if (newest !== undefined) await this.unshareBackups(target, newest.stateRoot, dirname(newest.file));
  }

  /** A failure is only a warning. Whoever stops the packing knows why, and gets a refusal. */
  async #packAll(jobs: readonly PackingJob[], signal: AbortSignal): Promise<Outcome<unknown>> {
    for (const job of jobs) {
      const packed = await this.#pack(job, signal);
      if (packed.ok) continue;
      if (signal.aborted) return packed;
      this.deps.context.warn(packed.refusal.reason, job.target);
      // Each later backup would read all the data only to find the same.
      if (lacksRoom(packed.refusal)) break;
    }
    return ok(null);
  }

  #pack(job: PackingJob, outer: AbortSignal): Promise<Outcome<unknown>> {
    const { context, backup } = this.deps;
    const signal = AbortSignal.any([outer, this.#closed.signal]);
    return this.#inPackingTurn(job.stateRoot, () =>
      this.holds.readJob(job, signal, (current, stop) => pack(context, backup.scratch, current, stop)),
    );
  }

  /** Backups that share parts are packed one at a time. This is not the state's lock, which a deployment needs. */
  #inPackingTurn<T>(stateRoot: string, work: () => Promise<T>): Promise<T> {
    return this.deps.backup.inTurn(`${stateRoot} packing`, work);
  }
}
