// Lists, copies and replaces single paths of a backup. The archiver does the long work, in a process of its own.
import { realpath } from 'node:fs/promises';
import { join } from 'node:path';
import type { Replaced, ReplaceRequest, RestoreRequest, VerifiedBackup } from '@idunn/authority';
import { hasOwnUser, type Plan, type StateContract } from '@idunn/config';
import { messageOf, type Outcome, ok, type Refusal, refusal, refused, restoreSourceOf } from '@idunn/kernel';
import { removeTree } from '@idunn/kernel/ownership';
import { isThere } from '@idunn/kernel/state-files';
import { takeBack } from '@idunn/system';
import type { OutsideRestorer, UnpackedBackup } from '../../outside/restorer.ts';
import { isRestoredBy, isRestoring } from '../../sqlite-lease/exchange.ts';
import { readMarker } from '../../sqlite-lease/marker-file.ts';
import { migrationFacts } from '../manifest.ts';
import { runArchiver } from '../run-archiver.ts';
import type { Scratch } from '../scratch.ts';
import { stateOf } from '../stores.ts';
import { ancestorsOf } from './ancestors.ts';
import type { BrowsedBackup, BrowseQuery } from './browse.ts';
import { liveStatus, locationOf } from './live.ts';
import {
  abandonSwap,
  beginSwap,
  draftIn,
  finishBegunSwap,
  finishSwap,
  keptIn,
  placeBeside,
  STAGED,
  unfinishedSwap,
} from './place.ts';
import type { StagedPath, StageOrders } from './stage.ts';

/** The scratch directory for the lists of backups' entries. */
const LISTS = 'backup-contents';
/** The longest answer about a backup's contents, in characters. */
const ANSWER_LIMIT = 32 * 1_024 ** 2;

export interface BrowseRequest {
  readonly id: string;
  readonly file: string;
  readonly plan: Plan;
  readonly query: BrowseQuery;
}

export interface PathCopyRequest extends Omit<BrowseRequest, 'query'> {
  readonly path: string;
  readonly mode: 'missing' | 'beside';
}

export interface CopiedPath extends Pick<StagedPath, 'files' | 'bytes' | 'warnings'> {
  readonly takenAt: string;
  readonly path: string;
  /** Where the path now lies on this machine. */
  readonly location: string;
}

/** Whether a restore brings back only one path. */
export const isOfPath = ({ file }: RestoreRequest): boolean => restoreSourceOf(file).path !== undefined;

type InTurn = <T>(stateRoot: string, work: () => Promise<T>) => Promise<T>;

export class PathRestorer {
  readonly #scratch: Scratch;
  readonly #inTurn: InTurn;
  readonly #outside: OutsideRestorer;
  /** The temporary copies that wait for their service to stop, by the id of their restore. */
  readonly #waiting = new Map<string, StagedPath>();

  constructor(scratch: Scratch, inTurn: InTurn, outside: OutsideRestorer) {
    this.#outside = outside;
    this.#scratch = scratch;
    this.#inTurn = inTurn;
  }

  browse({ id, file, plan, query }: BrowseRequest, signal: AbortSignal): Promise<Outcome<BrowsedBackup>> {
    const orders = { file, state: stateOf(plan), lists: this.#scratch.pathOf(LISTS), query };
    const context = { ...this.#scratch.contextOf(id, signal), answerLimit: ANSWER_LIMIT };
    return this.#inTurn(id, () => runArchiver({ kind: 'browse', ...orders }, context));
  }

  /** Copies a path while the service runs. Only the last step waits for other work on the state. */
  copy(request: PathCopyRequest, signal: AbortSignal): Promise<Outcome<CopiedPath>> {
    const { id, plan, mode } = request;
    const state = stateOf(plan);
    return this.#inTurn(id, async () => {
      try {
        const staged = await this.#stage(request, signal);
        if (!staged.ok) return staged;
        const { manifest, name, paths, files, bytes, warnings } = staged.value;
        const copied = { takenAt: manifest.takenAt, path: name, files, bytes, warnings };
        if (mode === 'beside') return ok({ ...copied, location: placeBeside(state, { id, paths }) });
        const added = await this.#inTurn(state.root, async () =>
          isRestoring(state)
            ? refused(busyWithRestore(state))
            : runArchiver({ kind: 'add-missing', state, id }, this.#scratch.contextOf(id, signal)),
        );
        return added.ok ? ok({ ...copied, location: locationOf(state, paths[0] ?? '') }) : added;
      } catch (error) {
        return refused(notRestored(state, error));
      } finally {
        await this.#scratch.end(id);
      }
    });
  }

  /** Unpacks the path while the service still runs. The answer has the backup's version only for a database. */
  verify(request: RestoreRequest, signal: AbortSignal): Promise<Outcome<VerifiedBackup>> {
    return this.#inTurn(request.id, async () => {
      const staged = await this.#stageForSwap(request, signal);
      if (!staged.ok) return staged;
      const checked = await this.#outside.check(request, unpackedOf(request, staged.value), signal);
      if (!checked.ok) return this.discard(request.id).then(() => checked);
      const { manifest, hasDatabase, warnings } = staged.value;
      const { digest, takenAt, stateSchema, epoch, revision, unverified } = manifest;
      const ofDatabase = hasDatabase && { revision, ...migrationFacts(manifest), ...(unverified && { unverified }) };
      return ok({ digest, takenAt, stateSchema, epoch, warnings, ...ofDatabase });
    });
  }

  /** Call it when every process of the service is gone. It has the contract of `RestorePort.replace`. */
  replace(request: ReplaceRequest, signal: AbortSignal): Promise<Outcome<Replaced>> {
    const { id, plan } = request;
    const state = stateOf(plan);
    return this.#inTurn(state.root, async () => {
      // Refuse a missing root: an unmounted disk may hold a half-finished swap (I10).
      if (!isThere(state.root))
        return refused(refusal('restore-unfinished', `The data directory ${state.root} is missing.`));
      try {
        // Take the root from the workload's user, as a whole restore does. The next start gives it back.
        if (hasOwnUser(plan.launch)) await takeBack(await realpath(state.root));
        await finishBegunSwap(state);
        const swapped = isRestoredBy(state, id) ? ok(null) : await this.#swap(request, signal);
        const replaced = swapped.ok ? ok({ keptIn: [keptIn(state, id)].filter(isThere) }) : swapped;
        return await this.#outside.finish(request, replaced, signal);
      } catch (error) {
        const isIntact = !isRestoredBy(state, id) && (!isRestoring(state) || abandonSwap(state, id));
        if (isIntact) return refused(notRestored(state, error));
        return refused({ ...notRestored(state, error), code: 'restore-unfinished' });
      } finally {
        this.#waiting.delete(id);
        await this.#scratch.end(id);
        await removeTree(draftIn(state, id));
      }
    });
  }

  /** Deletes the temporary copy of a restore that has ended. */
  async discard(id: string): Promise<void> {
    if (this.#waiting.delete(id)) await this.#scratch.end(id);
  }

  async #swap(request: ReplaceRequest, signal: AbortSignal): Promise<Outcome<unknown>> {
    const { id, plan, file, digest } = request;
    const state = stateOf(plan);
    const waiting = this.#waiting.get(id);
    const staged = waiting === undefined ? await this.#stageForSwap(request, signal) : ok(waiting);
    if (!staged.ok) return staged;
    const { manifest, name, paths, images } = staged.value;
    if (manifest.digest !== digest)
      return refused(refusal('restore-failed', `${restoreSourceOf(file).file} has changed since it was checked.`));
    // The service ran on after the check. Now that it is stopped, the way to the path cannot change again.
    if (ancestorsOf(paths[0] ?? '').some((path) => liveStatus(state, path)?.isDirectory() === false))
      return refused(refusal('restore-failed', `A folder above ${name} has become a link or a file.`));
    const prepared = await this.#outside.prepare(request, unpackedOf(request, staged.value), signal);
    if (!prepared.ok) return prepared;
    beginSwap(state, { id, paths, images });
    finishSwap(state, { id, paths, images });
    return ok(null);
  }

  async #stageForSwap({ id, plan, file }: RestoreRequest, signal: AbortSignal): Promise<Outcome<StagedPath>> {
    const staged = await this.#stage({ id, plan, path: '', ...restoreSourceOf(file), mode: 'replace' }, signal);
    if (staged.ok && !signal.aborted) this.#waiting.set(id, staged.value);
    else await this.#scratch.end(id);
    return staged;
  }

  async #stage(
    { id, plan, file, path, mode }: Omit<PathCopyRequest, 'mode'> & Pick<StageOrders, 'mode'>,
    signal: AbortSignal,
  ): Promise<Outcome<StagedPath>> {
    const state = stateOf(plan);
    // Without the marker, this may be the empty mount point of the data's disk (I15).
    if (readMarker(state.root) === null) {
      const remedy = `If its disk is not mounted, mount it. If the data is lost, restore all of it: leave out --path.`;
      return refused(refusal('restore-failed', `${state.root} holds no data of ${plan.target}.`, { remedy }));
    }
    if (isRestoring(state) && unfinishedSwap(state) === null) return refused(busyWithRestore(state));
    const draft = draftIn(state, id);
    // The scratch directory names the temporary copy, so that the next daemon deletes it after a crash.
    await this.#scratch.begin(id, draft);
    const orders = { file, state, launch: plan.launch, lists: this.#scratch.pathOf(LISTS), path, mode, draft };
    return runArchiver({ kind: 'stage-path', ...orders }, this.#scratch.contextOf(id, signal));
  }
}

const unpackedOf = ({ id, plan }: RestoreRequest, { paths }: StagedPath): UnpackedBackup => ({
  root: join(draftIn(stateOf(plan), id), STAGED),
  paths,
});

const notRestored = ({ root }: StateContract, error: unknown): Refusal =>
  refusal('restore-failed', `The path could not be put into ${root}: ${messageOf(error)}.`);

const busyWithRestore = ({ root }: StateContract): Refusal =>
  refusal('restore-failed', `Another restore is unfinished in ${root}.`, {
    remedy: 'Let it finish, or run it again.',
  });
