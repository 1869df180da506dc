// Manages a project's backups. All are packed from its snapshot, which may be changed only in the state's turn, that
// is, inside `backup.inTurn`.
import { join } from 'node:path';
import type { LeasePort } from '@idunn/authority';
import type { StateContract } from '@idunn/config';
import { type Digest, messageOf, type Outcome, ok, type Refusal, refusal, refused } from '@idunn/kernel';
import { backgroundWork } from '@idunn/kernel/helper';
import { removeTree } from '@idunn/kernel/ownership';
import { isThere } from '@idunn/kernel/state-files';
import type { BackupDriver, HeldCopy, StorePort } from '@idunn/stores';
import { namesIn } from '@idunn/system/files';
import type { ComposeContext } from '../context.ts';
import { addPlainProject } from '../move/move-out.ts';
import { stagingRoot } from '../move/note.ts';
import { dropTrialCopy } from '../trial/copy.ts';
import { factsOfCopy } from './facts.ts';
import { SnapshotHolds } from './holds.ts';
import { type PackingJob, pack, packingJobs } from './packing.ts';
import { type ProjectCopyRequest, ProjectDataCopy } from './project-copy.ts';
import { snapshotPaths, snapshotRoot } from './snapshot-place.ts';

export interface ProjectStoreDeps {
  readonly context: ComposeContext;
  readonly backup: BackupDriver;
  readonly lease: Pick<LeasePort, 'read'>;
  /** The directory for a target's backups. `backupRoot` is that of the request. */
  readonly directoryOf: (target: string, backupRoot?: string) => Promise<string>;
}

interface SnapshotUpdate extends Pick<ProjectCopyRequest, 'target' | 'isDurable'> {
  readonly state: StateContract;
  /** Visitors are waiting, so there is no time for a second try. */
  readonly isPaused?: boolean;
}

const lacksRoom = ({ code }: Refusal): boolean =>
  code === 'backup-no-space' || backgroundWork.getStore()?.lacksDisk() === true;

export class ProjectStore {
  readonly deps: ProjectStoreDeps;
  readonly holds: SnapshotHolds;
  readonly #closed = new AbortController();

  constructor(deps: ProjectStoreDeps) {
    this.deps = deps;
    this.holds = new SnapshotHolds(deps.context);
  }

  /** The store port for `BackupDriver.take`, which calls `snapshot` in the state's turn. */
  storeOf(release: Digest | undefined): Pick<StorePort, 'snapshot'> {
    return {
      snapshot: async ({ state, launch, about, shared }, { signal }) => {
        const copied = await this.updateSnapshot({ target: about.target, state }, signal, (copy) => copy.complete());
        if (!copied.ok) return copied;
        const facts = await factsOfCopy(this.deps.context, { state, release }, copied.value);
        const root = snapshotRoot(state);
        const lacks = await addPlainProject(this.deps.context, { target: about.target, release, launch, root }, signal);
        const held = this.holds.hold(state);
        const read: HeldCopy['read'] = (...how) => this.#inPackingTurn(state.root, () => held.read(...how));
        const exactCopy = shared === undefined ? held : { ...held, read };
        return ok({ ...facts, flaws: [...facts.flaws, ...lacks], exactCopy });
      },
    };
  }

  /**
   * Lets `update` change the snapshot. Call it in the state's turn. If the disk runs short, the snapshot is deleted, so
   * that the running containers get that room back.
   */
  async updateSnapshot<T>(
    { target, state, isDurable = false, isPaused = false }: SnapshotUpdate,
    signal: AbortSignal,
    update: (copy: ProjectDataCopy) => Promise<Outcome<T>>,
  ): Promise<Outcome<T>> {
    const { context } = this.deps;
    const freed = await this.#free(target, state, signal);
    if (!freed.ok) return freed;
    const request = { target, ...snapshotPaths(state), isDurable };
    for (let isLastTry = isPaused; ; isLastTry = true) {
      const updated = await update(new ProjectDataCopy(context, request, signal));
      if (updated.ok || !lacksRoom(updated.refusal)) return updated;
      await removeTree(snapshotRoot(state));
      if (isLastTry || signal.aborted) return updated;
      // The second try has the room of the rehearsal's copy. If that is too little, it names the sizes at once.
      await dropTrialCopy(context, target);
    }
  }

  /** Packs a target's waiting backups. Returns a refusal only if packing the backup `needed` fails. */
  async packWaiting(target: string, signal: AbortSignal, needed?: string): Promise<Outcome<unknown>> {
    for (const job of await packingJobs(this.deps.context, target)) {
      if (needed !== undefined && job.file !== needed) continue;
      const packed = await this.#pack(job, signal);
      if (packed.ok) continue;
      if (needed !== undefined) return packed;
      this.deps.context.warn(packed.refusal.reason, target);
      // Each later backup would read all the data only to find the same.
      if (lacksRoom(packed.refusal)) break;
    }
    return ok(null);
  }

  /** Packs in the background the backups of one transaction, or of all if none is named. Never rejects. */
  async packLater(transaction?: string): Promise<void> {
    const { context } = this.deps;
    try {
      for (const target of await namesIn(join(context.directories.state, 'projects'))) {
        const jobs = await packingJobs(context, target);
        if (!jobs.some(({ takenBy }) => transaction === undefined || takenBy.startsWith(transaction))) continue;
        await context.inBackground('backup', this.#closed.signal, (signal) => this.packWaiting(target, signal));
      }
    } catch (error) {
      context.warn(`a backup could not be packed: ${messageOf(error)}`);
    }
  }

  /** Deletes the snapshot of a removed project. Its backups stay, so they are packed first. */
  async dropSnapshot(target: string, state: Pick<StateContract, 'root'>): Promise<void> {
    await this.packWaiting(target, this.#closed.signal);
    await removeTree(stagingRoot(state));
    if (!isThere(snapshotRoot(state))) return;
    await this.deps.backup.inTurn(state.root, async () => {
      if ((await this.#free(target, state, this.#closed.signal)).ok) await removeTree(snapshotRoot(state));
    });
  }

  /** Stops the packing. The next daemon takes it up again. */
  close(): void {
    this.#closed.abort();
  }

  async #free(target: string, state: Pick<StateContract, 'root'>, signal: AbortSignal): Promise<Outcome<unknown>> {
    for (const job of await this.holds.free(target, state, signal)) {
      const packed = await this.#pack(job, signal);
      if (!packed.ok) return packed;
    }
    return signal.aborted ? refused(refusal('backup-failed', `The copy of ${target} was stopped.`)) : ok(null);
  }

  #pack(job: PackingJob, outer: AbortSignal): Promise<Outcome<unknown>> {
    const { context, backup } = this.deps;
    const signal = AbortSignal.any([outer, this.#closed.signal]);
    return this.#inPackingTurn(job.stateRoot, () =>
      this.holds.readJob(job, signal, (current, stop) => pack(context, backup.scratch, current, stop)),
    );
  }

  /** Backups that share parts are packed one at a time. This is not the state's turn, which a deployment needs. */
  #inPackingTurn<T>(stateRoot: string, work: () => Promise<T>): Promise<T> {
    return this.deps.backup.inTurn(`${stateRoot} packing`, work);
  }
}
