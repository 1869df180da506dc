// Gives still copies of the files of an added server, by the copier and the freeze guard of projects.
import { stat } from 'node:fs/promises';
import { join } from 'node:path';
import { type Outcome, ok, Turns } from '@idunn/kernel';
import { removeTree } from '@idunn/kernel/ownership';
import { isThere } from '@idunn/kernel/state-files';
import type { SnapshotRequest, Snapshots, TreeSnapshot } from '@idunn/stores/changes';
import { INDEX_FILE } from '@idunn/stores/exact';
import { makeDirectory, namesIn, unlinkIfThere } from '@idunn/system/files';
import { runningPids } from '../../runtime/process/running.ts';
import type { ComposeContext } from '../context.ts';
import { freezeLimitMs } from './budget.ts';
import { type Freezable, thawAll } from './freezer.ts';
import { type CopiedPass, type CopierStep, runDataCopier } from './orders.ts';
import { notCopied } from './refusals.ts';

const STEP_LIMIT_MS = 6 * 3_600_000;
/** The assumed duration of a freeze that no pass has measured. */
const UNMEASURED_MS = 15_000;

type Machine = Pick<ComposeContext, 'directories' | 'inBackground' | 'clock' | 'timers' | 'ids'>;

export class ServerSnapshots implements Snapshots {
  readonly #machine: Machine;
  readonly #turns = new Turns();
  readonly #directory: string;

  constructor(machine: Machine, directory: string) {
    this.#machine = machine;
    this.#directory = directory;
  }

  read<T>(
    request: SnapshotRequest,
    signal: AbortSignal,
    use: (snapshot: TreeSnapshot) => Promise<T>,
  ): Promise<Outcome<T>> {
    const { service, isUrgent, resumes } = request;
    const update = (stop: AbortSignal): Promise<Outcome<TreeSnapshot>> => this.#update(request, stop);
    return this.#turns.take(service, async () => {
      signal.throwIfAborted();
      if (resumes !== undefined && resumes.id === (await this.#idOf(service))) return ok(await use(resumes));
      await makeDirectory(this.#pathsOf(service).to);
      const directories = [this.#directory];
      const updated = await (isUrgent
        ? update(signal)
        : this.#machine.inBackground('backup', signal, update, { directories }));
      return updated.ok ? ok(await use(updated.value)) : updated;
    });
  }

  /** Deletes the copy of a server that is no longer copied from here. */
  drop(service: string): Promise<void> {
    return this.#turns.take(service, () => removeTree(join(this.#directory, service)));
  }

  /** Thaws what an earlier daemon left frozen, if the freeze guard died with it (C3). */
  async thaw(): Promise<void> {
    for (const service of await namesIn(this.#directory))
      await this.#turns.take(service, async () => thawAll('', await this.#programsOf(service)));
  }

  async #update(request: SnapshotRequest, signal: AbortSignal): Promise<Outcome<TreeSnapshot>> {
    const { service, root, path, isUrgent } = request;
    const { to, index, writtenIn } = this.#pathsOf(service);
    const refuse = (because: string): Outcome<never> => notCopied({ target: service, to }, { kind: 'failed', because });
    await unlinkIfThere(writtenIn);
    const takenMs = this.#machine.clock.wallMs();
    // A new server has no files before its first start.
    if (!isThere(join(root, path))) {
      for (const stale of [index, to]) await removeTree(stale);
      await makeDirectory(to);
      return ok({ id: '', path: to, takenMs, bytes: 0, frozenMs: 0, cpuMs: 0 });
    }

    const programs = await this.#programsOf(service);
    const near = isUrgent ? null : await this.#run(request, { kind: 'approach' }, programs, signal);
    if (near?.ok === false) return near;
    const limitMs = freezeLimitMs(near?.value.nextMs ?? UNMEASURED_MS);
    const last = { kind: 'finish', limitMs, checksCopy: isUrgent, isNear: !isUrgent } as const;
    const copied = near?.value.isWhole === true ? near : await this.#run(request, last, programs, signal);
    if (!copied.ok) return copied;

    const hasStarted = (await this.#programsOf(service)).some(({ pid }) => !programs.some((one) => one.pid === pid));
    if (hasStarted) return refuse('it started during the copy');
    if (!copied.value.isWhole) return refuse('it did not stand still until the end of the copy');
    const { bytes, frozenMs, cpuMs = 0 } = copied.value;
    const allCpuMs = cpuMs + (copied === near ? 0 : (near?.value.cpuMs ?? 0));
    return ok({
      id: (await this.#idOf(service)) ?? '',
      path: to,
      takenMs,
      writtenIn,
      bytes,
      frozenMs,
      cpuMs: allCpuMs,
    });
  }

  async #run(
    { service, root, path }: SnapshotRequest,
    step: CopierStep,
    programs: readonly Freezable[],
    signal: AbortSignal,
  ): Promise<Outcome<CopiedPass>> {
    const [{ timers, ids }, paths] = [this.#machine, this.#pathsOf(service)];
    const setting = { ...paths, from: join(root, path), socket: '', containers: programs, daemon: process.pid };
    const how = { activation: ids.fresh('copy'), timers, signal, limitMs: STEP_LIMIT_MS };
    try {
      const answer = await runDataCopier({ ...setting, ...step }, how);
      return answer.kind === 'copied' ? ok(answer) : notCopied({ target: service, to: paths.to }, answer);
    } finally {
      if (step.kind === 'finish') await thawAll('', await this.#programsOf(service));
    }
  }

  #pathsOf(service: string): { readonly to: string; readonly index: string; readonly writtenIn: string } {
    const own = join(this.#directory, service);
    return { to: join(own, 'data'), index: join(own, INDEX_FILE), writtenIn: join(own, 'written') };
  }

  /** Each change of the copy deletes its index first, and writes a new one last. */
  #idOf(service: string): Promise<string | null> {
    return stat(this.#pathsOf(service).index).then(
      ({ ino, mtimeMs }) => `${ino} ${mtimeMs}`,
      () => null,
    );
  }

  async #programsOf(service: string): Promise<readonly Freezable[]> {
    const { directories, clock } = this.#machine;
    const pids = await runningPids(directories.runtime, clock.bootId, service);
    return pids.map((pid) => ({ id: service, service, pid, control: null, isProgram: true }));
  }
}
