import { execFile } from 'node:child_process';
import { mkdir, realpath, rename, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { promisify } from 'node:util';
import type { Replaced, ReplaceRequest, RestoreRequest, VerifiedBackup } from '@idunn/authority';
import { isErrno, messageOf, type Outcome, ok, refusal, refused } from '@idunn/kernel';
import { removeTree } from '@idunn/kernel/ownership';
import { isThere } from '@idunn/kernel/state-files';
import { hasOwnUser, type Plan, type StateContract } from '@idunn/release';
import { takeBack } from '../../system/user/give.ts';
import type { SqliteLease } from '../sqlite-lease/driver.ts';
import { INCOMING, isRestoredBy, isRestoring, replacedIn } from '../sqlite-lease/exchange.ts';
import { type BackupFile, backupAt, fileNameOf } from './directory.ts';
import { whyImmovable, whyNoRoomBeside } from './obstacles.ts';
import { runArchiver } from './run-archiver.ts';
import { type BackupDeps, isComplete, takeBackup } from './take.ts';
import type { NewRow } from './unpack.ts';
import { unpackedIn, verifyBackup } from './verify.ts';

export interface RestoreDeps extends BackupDeps {
  readonly lease: Pick<SqliteLease, 'read' | 'exchange' | 'finishExchange'>;
  /** The directory for the copy of a target's old state. `backupRoot` is that of the request. */
  readonly directoryOf: (target: string, backupRoot?: string) => Promise<string>;
  /** Refuses a plan whose secrets cannot be read now. */
  readonly checkSecrets?: (plan: Plan) => Promise<Outcome<unknown>>;
}

export function stateOf({ state, target }: Plan): StateContract {
  if (state === null) throw new TypeError(`${target} keeps no state`);
  return state;
}

/**
 * Restores states. A verified backup stays unpacked in scratch until it is used. After a daemon crash it is verified
 * again.
 */
export class Restorer {
  readonly #deps: RestoreDeps;
  /** The manifests of the unpacked backups, by restore id. */
  readonly #waiting = new Map<string, BackupFile['manifest']>();

  constructor(deps: RestoreDeps) {
    this.#deps = deps;
  }

  /** Does all that a restore can do while the service runs, so that little is left to fail once it has stopped. */
  async verify(request: RestoreRequest, signal: AbortSignal): Promise<Outcome<VerifiedBackup>> {
    const { id, plan } = request;
    const secrets = request.restarts === true ? await this.#deps.checkSecrets?.(plan) : undefined;
    if (secrets?.ok === false) return secrets;
    const unpacked = await this.unpack(request, signal);
    const manifest = this.#waiting.get(id);
    if (!unpacked.ok || manifest === undefined) return unpacked;
    const state = stateOf(plan);
    const cramped = isThere(state.root) ? whyNoRoomBeside(state, this.#deps.scratch.pathOf(id), manifest) : null;
    // Write the rows once as a test. They are rewritten when the epoch is decided.
    const ready = cramped === null ? await this.#writeRows(request, manifest, signal) : refused(cramped);
    if (!ready.ok) await this.discard(id);
    return ready.ok ? unpacked : ready;
  }

  async unpack({ id, plan, file }: RestoreRequest, signal: AbortSignal): Promise<Outcome<VerifiedBackup>> {
    const state = stateOf(plan);
    // A missing root is created after the backup has been verified.
    const immovable = isThere(state.root) ? whyImmovable(state) : null;
    if (immovable !== null) return refused(immovable);
    const verified = await verifyBackup(this.#deps.scratch, { id, file, state }, signal);
    if (!verified.ok) return verified;
    const { digest, takenAt, stateSchema, epoch, unverified, warnings } = verified.value.manifest;
    this.#waiting.set(id, verified.value.manifest);
    if (signal.aborted) await this.discard(id);
    return ok({
      digest,
      takenAt,
      stateSchema,
      epoch,
      ...(unverified && { unverified }),
      ...(warnings && { warnings }),
    });
  }

  /** Deletes the unpacked backup of a finished restore. */
  async discard(id: string): Promise<void> {
    if (this.#waiting.delete(id)) await this.#deps.scratch.end(id);
  }

  async replace(request: ReplaceRequest, signal: AbortSignal): Promise<Outcome<Replaced>> {
    const { id, plan } = request;
    const state = stateOf(plan);
    // Refuse a missing root: an unmounted disk may hold a half-finished swap (I10).
    if (!isThere(state.root)) return refused(refusal('restore-unfinished', `The state root ${state.root} is missing.`));
    const about = aboutOld(request);
    const file = join(await this.#deps.directoryOf(plan.target, request.backupRoot), fileNameOf(about));
    // Take the state from the workload's user, who could plant a link for root to follow. The next start gives it back.
    if (hasOwnUser(plan.launch)) await takeBack(await realpath(state.root));
    const keepsOld = async (): Promise<boolean> => !(await backupAt(file).then(isComplete, () => false));
    await removeTree(join(state.root, INCOMING));
    const finished = await this.#deps.lease.finishExchange(state, { id, keepsOld: await keepsOld() });
    if (!finished.ok) return finished;
    const replaced = finished.value ? finished : await this.#begin(request, file, keepsOld, signal);
    if (!isRestoring(state)) await removeTree(join(state.root, INCOMING));
    await this.discard(id);
    return replaced.ok ? ok({ keptIn: [file, replacedIn(state, id)].filter(isThere) }) : replaced;
  }

  async #begin(
    request: ReplaceRequest,
    file: string,
    keepsOld: () => Promise<boolean>,
    signal: AbortSignal,
  ): Promise<Outcome<unknown>> {
    const { id, plan, epoch, over } = request;
    const { fleet, target, launch } = plan;
    const state = stateOf(plan);
    try {
      await removeTree(join(state.root, INCOMING));
      const staged = await this.#stage(request, signal);
      if (!staged.ok) return staged;
      // Move the new stores first, so that the backup of the old state cannot use up the space that was checked.
      await carry(unpackedIn(this.#deps.scratch, id), join(state.root, INCOMING), id);
      // If the old state cannot be backed up, as when it is damaged, its files are kept as they are.
      await takeBackup(this.#deps, { id: `${id}-old`, state, launch, file, about: aboutOld(request) }, signal);
      signal.throwIfAborted();
      const immovable = whyImmovable(state);
      if (immovable !== null) return refused(immovable);
      const claim = {
        schema: 'idunn.owner-claim/v1',
        fleet,
        target,
        stateId: state.stateId,
        highestEpoch: epoch,
      } as const;
      return await this.#deps.lease.exchange(state, { id, claim, over, keepsOld: await keepsOld() });
    } catch (error) {
      const hasBegun = isRestoring(state) || isRestoredBy(state, id);
      const reason = `The backup could not be put into ${state.root}: ${messageOf(error)}.`;
      return refused(refusal(hasBegun ? 'restore-unfinished' : 'restore-failed', reason));
    }
  }

  /** Leaves the verified content in scratch, with its new lease rows. */
  async #stage(request: ReplaceRequest, signal: AbortSignal): Promise<Outcome<unknown>> {
    const { id, file, digest } = request;
    const verified = this.#waiting.has(id) ? null : await this.verify(request, signal);
    if (verified?.ok === false) return verified;
    if (this.#waiting.get(id)?.digest !== digest) {
      return refused(refusal('restore-failed', `${file} has changed since it was verified.`));
    }
    return this.#writeRows(request, request, signal);
  }

  #writeRows(
    { id, plan }: RestoreRequest,
    { epoch, stateSchema }: NewRow,
    signal: AbortSignal,
  ): Promise<Outcome<unknown>> {
    const { scratch } = this.#deps;
    const row = { epoch, stateSchema };
    const orders = { kind: 'rows', copy: unpackedIn(scratch, id), state: stateOf(plan), row } as const;
    return runArchiver(orders, scratch.contextOf(id, signal));
  }
}

/** Deterministic, so that a retried restore makes only one backup of the old state. */
const aboutOld = ({ id, plan, actor, askedAtMs }: ReplaceRequest) =>
  ({
    fleet: plan.fleet,
    target: plan.target,
    kind: 'replaced',
    takenAt: new Date(askedAtMs).toISOString(),
    actor,
    reason: `replaced by ${id}`,
    revision: plan.source.commit,
  }) as const;

/** Moves the new stores to the state's disk and syncs them. */
export async function carry(from: string, incoming: string, id: string): Promise<void> {
  await mkdir(incoming, { mode: 0o700 });
  await writeFile(join(incoming, 'id'), id, { mode: 0o600 });
  await rename(from, join(incoming, 'new')).catch((error: unknown) => {
    if (!isErrno(error, 'EXDEV')) throw error;
    // Node's own copy keeps neither holes nor the times of directories.
    return run('cp', '-RPp', '--', from, join(incoming, 'new'));
  });
  // One call for the whole file system is far quicker than one for each file.
  await run('sync', '-f', incoming);
}

const run = (program: string, ...words: readonly string[]): Promise<unknown> =>
  promisify(execFile)(program, words, { env: { PATH: '/usr/bin:/bin', LC_ALL: 'C' } });
