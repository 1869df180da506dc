// A backup reads the snapshot without the state's lock, so a deployment may need the snapshot meanwhile. The backup's
// files then get hard links in a directory of their own, and the backup starts again from there.
import { dirname, join } from 'node:path';
import type { StateContract } from '@idunn/config';
import { type Outcome, ok } from '@idunn/kernel';
import { isThere } from '@idunn/kernel/state-files';
import { type HeldCopy, removeLinks } from '@idunn/stores';
import { namesIn } from '@idunn/system/files';
import type { ComposeContext } from '../context.ts';
import { dataDirectory } from '../names.ts';
import { deleteJob, isSetAside, type PackingJob, packingJobs, writeJob } from './packing.ts';
import { ProjectDataCopy } from './project-copy.ts';
import { CopyReaders } from './readers.ts';
import { HELD_PREFIX, heldRoot, snapshotRoot } from './snapshot-place.ts';

type Rooted = Pick<StateContract, 'root'>;

/** A backup that somebody waits for. Unlike a packing job, it ends with the daemon. */
interface Hold {
  directory: string;
  readonly released: Promise<void>;
}

export class SnapshotHolds {
  readonly #context: ComposeContext;
  readonly #readers = new CopyReaders();
  readonly #holds = new Map<string, Hold>();

  constructor(context: ComposeContext) {
    this.#context = context;
  }

  /** Keeps the snapshot's present files until their release. Call it under the state's lock. */
  hold(state: Rooted): HeldCopy {
    const [id, released] = [this.#context.ids.fresh('backup'), Promise.withResolvers<void>()];
    const hold: Hold = { directory: snapshotRoot(state), released: released.promise };
    this.#holds.set(id, hold);
    return {
      read: (signal, work) => this.#readers.read(id, signal, (stop) => work(hold.directory, stop)),
      [Symbol.asyncDispose]: () =>
        this.#readers.interrupt(id, async () => {
          this.#holds.delete(id);
          released.resolve();
          await removeLinks(heldRoot(state, id));
        }),
    };
  }

  /** Runs long work on the files of a job, unless the job has ended. `interruptJob` makes it start again. */
  readJob(
    job: PackingJob,
    signal: AbortSignal,
    work: (job: PackingJob, signal: AbortSignal) => Promise<Outcome<unknown>>,
  ): Promise<Outcome<unknown>> {
    return this.#readers.read(job.file, signal, async (stop) => {
      const current = await this.#current(job);
      return current === undefined ? ok(null) : work(current, stop);
    });
  }

  /** Runs work on the files of a job without waiting for its packing. Returns `null` if the job has ended. */
  interruptJob<T>(job: PackingJob, work: (job: PackingJob) => Promise<T>): Promise<T | null> {
    return this.#readers.interrupt(job.file, async () => {
      const current = await this.#current(job);
      return current === undefined ? null : work(current);
    });
  }

  /** Resolves once every hold on this state has been released. */
  async released({ root }: Rooted): Promise<void> {
    for (const hold of this.#holds.values()) if (dirname(hold.directory) === root) await hold.released;
  }

  /**
   * Moves every backup off the snapshot. Call it under the state's lock. On a file system without hard links, it waits
   * for the holds, and returns the jobs that must be packed first.
   */
  async free(target: string, state: Rooted, signal: AbortSignal): Promise<Outcome<readonly PackingJob[]>> {
    await this.#sweep(target, state);
    for (const [id, hold] of this.#holds) {
      if (hold.directory !== snapshotRoot(state)) continue;
      const linked = await this.#readers.interrupt(id, async () => {
        const held = heldRoot(state, id);
        const isLinked = this.#holds.has(id) ? await this.#link({ target, state, held }, signal) : ok(false);
        if (isLinked.ok && isLinked.value) hold.directory = held;
        return isLinked;
      });
      if (!linked.ok) return linked;
      if (!linked.value) await hold.released;
    }

    const unmoved: PackingJob[] = [];
    for (const job of await packingJobs(this.#context, target)) {
      if (job.copy !== snapshotRoot(state)) continue;
      const linked = await this.interruptJob(job, async (current) => {
        const held = heldRoot(state, this.#context.ids.fresh('backup'));
        const isLinked = await this.#link({ target, state, held, isDurable: true }, signal);
        if (isLinked.ok && isLinked.value) await writeJob(this.#context, { ...current, copy: held });
        return isLinked;
      });
      if (linked?.ok === false) return linked;
      if (linked?.value === false) unmoved.push(job);
    }
    return ok(unmoved);
  }

  /** Returns false if the links cannot be made for another reason than an abort or a full disk. */
  async #link(
    { target, state, held, isDurable = false }: { target: string; state: Rooted; held: string; isDurable?: boolean },
    signal: AbortSignal,
  ): Promise<Outcome<boolean>> {
    const paths = { from: dataDirectory({ root: snapshotRoot(state) }), to: dataDirectory({ root: held }) };
    const links = new ProjectDataCopy(this.#context, { target, ...paths, index: null, isDurable }, signal);
    const linked = await links.link();
    if (linked.ok) return ok(true);
    await removeLinks(held);
    return signal.aborted || linked.refusal.code === 'backup-no-space' ? linked : ok(false);
  }

  /** Deletes the links of backups that were deleted before their packing, and those that a dead daemon has left. */
  async #sweep(target: string, state: Rooted): Promise<void> {
    for (const job of await packingJobs(this.#context, target))
      if (!isSetAside(job) && !isThere(job.file)) await this.interruptJob(job, () => deleteJob(this.#context, job));
    const used = [
      ...(await packingJobs(this.#context, target)).map(({ copy }) => copy),
      ...[...this.#holds.values()].map(({ directory }) => directory),
    ];
    for (const name of await namesIn(state.root))
      if (name.startsWith(HELD_PREFIX) && !used.includes(join(state.root, name)))
        await removeLinks(join(state.root, name));
  }

  async #current({ target, file }: PackingJob): Promise<PackingJob | undefined> {
    return (await packingJobs(this.#context, target)).find((job) => job.file === file);
  }
}
