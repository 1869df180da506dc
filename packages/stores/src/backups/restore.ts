import { mkdir, realpath, writeFile } from 'node:fs/promises';
import { dirname, join } from 'node:path';
import type { OwnerClaim, Replaced, ReplaceRequest } from '@idunn/authority';
import { hasOwnUser, PROJECT_STORE, traitsOf } from '@idunn/config';
import { isDiskFull, messageOf, type Outcome, ok, type Refusal, refusal, refused } from '@idunn/kernel';
import { inexactValuesIn } from '@idunn/kernel/messages';
import { removeTree } from '@idunn/kernel/ownership';
import { outputOf, renameOrCopy } from '@idunn/kernel/programs';
import { isThere } from '@idunn/kernel/state-files';
import { takeBack } from '@idunn/system';
import type { OutsideRestorer } from '../outside/restorer.ts';
import type { SqliteLease } from '../sqlite-lease/driver.ts';
import { INCOMING, isRestoredBy, isRestoring, replacedIn } from '../sqlite-lease/exchange.ts';
import type { ServerRestore } from '../store/server-port.ts';
import { serverFor } from '../store/stores.ts';
import { backupAt, fileNameOf } from './directory.ts';
import { isFetched, returnFetched, takeFetched } from './fetched.ts';
import { whyImmovable } from './obstacles.ts';
import { inParts, sharedIn } from './parts/layout.ts';
import { holdsAllParts } from './parts/shared.ts';
import { finishBegunSwap } from './paths/place.ts';
import { runArchiver } from './run-archiver.ts';
import { databaseRestoreOf, type QuickUnpack, type RestoreStaging, type StagingDeps } from './staging.ts';
import { replacedPartOf, restoresOnly, stateOf } from './stores.ts';
import { isComplete, takeBackup } from './take.ts';
import { unpackedIn } from './verify.ts';

export { stateOf };

export interface RestoreDeps extends StagingDeps {
  readonly lease: Pick<SqliteLease, 'read' | 'readClaim' | 'writeClaim' | 'exchange' | 'finishExchange'>;
  /** The directory for the copy of a target's old state. `backupRoot` is that of the request. */
  readonly directoryOf: (target: string, backupRoot?: string) => Promise<string>;
}

export type ReplaceOrder = ReplaceRequest & {
  readonly quickly?: QuickUnpack;
  /** Adds to a data directory the linked files that `quickly` has left out. Returns warnings. */
  readonly addLinked?: (data: string) => Promise<Outcome<readonly string[]>>;
};

/**
 * Replaces states. A database is swapped first, because its server may refuse that. The new files then lie
 * durably in INCOMING, and from that commit the only way is forward.
 */
export class Restorer {
  readonly #deps: RestoreDeps;
  readonly #staging: RestoreStaging;
  readonly #outside: OutsideRestorer;

  constructor(deps: RestoreDeps, staging: RestoreStaging, outside: OutsideRestorer) {
    this.#outside = outside;
    this.#deps = deps;
    this.#staging = staging;
  }

  async replace(request: ReplaceOrder, signal: AbortSignal): Promise<Outcome<Replaced>> {
    const { id, plan } = request;
    const state = replacedPartOf(plan, request);
    // Refuse a missing root: an unmounted disk may hold a half-finished swap (I10).
    if (!isThere(state.root))
      return refused(refusal('restore-unfinished', `The data directory ${state.root} is missing.`));
    const oldFile = join(await this.#deps.directoryOf(plan.target, request.backupRoot), fileNameOf(aboutOld(request)));
    // Take the state from the workload's user, who could plant a link for root to follow. The next start gives it back.
    if (hasOwnUser(plan.launch)) await takeBack(await realpath(state.root));
    // This restore may still fail, and the service then starts on what is there. That must not be half a swap (I6).
    try {
      await finishBegunSwap(state);
    } catch (error) {
      const reason = `The restore of a path cannot be finished in ${state.root}: ${messageOf(error)}.`;
      return refused(refusal('restore-unfinished', reason));
    }
    const database = databaseRestoreOf(this.#deps, request);
    const swapped = (await database?.isSwapped()) ?? ok(false);
    if (!swapped.ok) return unfinished(swapped.refusal);
    if (isFetched(request.file, state)) await returnFetched(request.file, join(state.root, INCOMING, 'new'));
    if (!swapped.value) await removeTree(join(state.root, INCOMING));
    const finished = await this.#deps.lease.finishExchange(state, { id, keepsOld: await keepsFiles(request, oldFile) });
    if (!finished.ok) return finished;
    const replaced = finished.value ? ok([]) : await this.#put(request, oldFile, swapped.value, signal);
    await this.#staging.discard(id);
    if (!replaced.ok && (await mayBeSwapped(database))) return unfinished(replaced.refusal);
    if (!isRestoring(state)) await removeTree(join(state.root, INCOMING));
    if (!replaced.ok) return refused(withCodeOfFullDisk(replaced.refusal));
    const kept = (await database?.finish(await keepsDatabase(oldFile))) ?? ok([]);
    if (!kept.ok) return unfinished(kept.refusal);
    const keptIn = [...[takenAs(oldFile), replacedIn(state, id)].filter(isThere), ...kept.value];
    return ok({ keptIn, ...(replaced.value.length > 0 && { warnings: replaced.value }) });
  }

  /** Returns warnings. */
  async #put(
    request: ReplaceOrder,
    oldFile: string,
    isSwapped: boolean,
    signal: AbortSignal,
  ): Promise<Outcome<readonly string[]>> {
    const { id, plan, over } = request;
    const state = replacedPartOf(plan, request);
    try {
      const begun = isSwapped ? ok([]) : await this.#begin(request, oldFile, signal);
      if (!begun.ok) return begun;
      const [claim, keepsOld] = [claimOf(request), await keepsFiles(request, oldFile)];
      const exchanged = await this.#deps.lease.exchange(state, { id, claim, over, keepsOld });
      return exchanged.ok ? begun : exchanged;
    } catch (error) {
      const hasBegun = isRestoring(state) || isRestoredBy(state, id);
      const reason = `The backup could not be put into ${state.root}: ${messageOf(error)}.`;
      return refused(refusal(hasBegun ? 'restore-unfinished' : 'restore-failed', reason));
    }
  }

  /** Does everything before the exchange of the files. Returns warnings. */
  async #begin(request: ReplaceOrder, oldFile: string, signal: AbortSignal): Promise<Outcome<readonly string[]>> {
    const { id, plan } = request;
    const state = stateOf(plan);
    const database = databaseRestoreOf(this.#deps, request);
    await removeTree(join(state.root, INCOMING));
    const staged = await this.#staging.stage(request, signal, request.quickly);
    const fenced = staged.ok ? await this.#lockOut(request) : staged;
    if (!fenced.ok) return fenced;
    // Move the new stores first, so that the backup of the old state cannot use up the space that was checked.
    await carry(unpackedIn(this.#deps.scratch, id), join(state.root, INCOMING), id);
    if (isFetched(request.file, state)) await takeFetched(request.file, state, join(state.root, INCOMING, 'new'));
    const completed = await this.#addLinked(request, join(state.root, INCOMING, 'new', PROJECT_STORE.path), signal);
    if (!completed.ok) return completed;
    const prepared = await this.#outside.prepare(request, { root: join(state.root, INCOMING, 'new') }, signal);
    if (!prepared.ok) return prepared;
    // If the old state cannot be backed up, as when it is damaged, its files and its database are kept as they are.
    const old = { id: `${id}-old`, state, launch: plan.launch, file: oldFile, about: aboutOld(request) };
    // A restore from parts most often undoes a migration, and then nearly all files are in the shared parts.
    // The old files are about to be deleted, so their backup may rely only on parts that this restore has verified.
    const shared = sharedIn(dirname(oldFile), plan);
    const parts = holdsAllParts(request.file, shared) && { shared };
    // With a plain copy, the old data is only moved aside, and packed once the service runs again.
    if (!traitsOf(state).hasPlainCopy && !isThere(takenAs(oldFile)))
      await takeBackup(this.#deps, { ...old, ...parts }, signal);
    signal.throwIfAborted();
    const immovable = whyImmovable(replacedPartOf(plan, request));
    if (immovable !== null) return refused(immovable);
    const ready = await (restoresOnly('files', request) ? database?.keep(request) : database?.swap(request));
    return ready?.ok === false ? ready : completed;
  }

  /** A linked file is the live one too, so it can get its old owner and mode only now that the service has stopped. */
  async #addLinked(request: ReplaceOrder, to: string, signal: AbortSignal): Promise<Outcome<readonly string[]>> {
    const [{ id, file }, manifest] = [request, this.#staging.manifestOf(request.id)];
    if (manifest === undefined) return (await request.addLinked?.(to)) ?? ok([]);
    if (manifest.linked === undefined) return ok([]);
    const state = stateOf(request.plan);
    const orders = { from: { backup: file }, to, stateRoot: state.root, setAside: replacedIn(state, id) };
    return runArchiver({ kind: 'place-linked', ...orders }, this.#deps.scratch.contextOf(id, signal));
  }

  /** Locks every role out. Only the owner may do that, so an existing claim is renewed or taken over first (I1). */
  async #lockOut(request: ReplaceRequest): Promise<Outcome<unknown>> {
    const { lease, servers } = this.#deps;
    const state = stateOf(request.plan);
    const server = serverFor(servers, state);
    if (server === null) return ok(null);
    const isNew = (await lease.readClaim(state)).kind === 'absent';
    const claimed = isNew ? ok(null) : await lease.writeClaim(state, claimOf(request), request.over);
    return claimed.ok ? server.lockOutAll(state) : claimed;
  }
}

const claimOf = ({ plan, epoch }: ReplaceRequest): OwnerClaim => ({
  schema: 'idunn.owner-claim/v1',
  fleet: plan.fleet,
  target: plan.target,
  stateId: stateOf(plan).stateId,
  highestEpoch: epoch,
});

/** Any write can meet a full disk. The engine gives up an undo that has failed, but it waits for room. */
const withCodeOfFullDisk = (why: Refusal): Refusal =>
  why.code !== 'restore-unfinished' && isDiskFull(why) ? { ...why, code: 'backup-no-space' } : why;

const unfinished = (why: Refusal): Outcome<never> => refused({ ...why, code: 'restore-unfinished' });

/** Whether the database may have been swapped already. A swap whose answer was lost may have committed (I10). */
async function mayBeSwapped(database: ServerRestore | null): Promise<boolean> {
  const swapped = (await database?.isSwapped()) ?? ok(false);
  return !swapped.ok || swapped.value;
}

const takenAs = (file: string): string => (isThere(inParts(file)) ? inParts(file) : file);

/** Whether the old files must stay, because no backup holds all of them. */
const keepsFiles = async (request: ReplaceRequest, oldFile: string): Promise<boolean> =>
  replacedPartOf(request.plan, request).stores.length > 0 &&
  !(await backupAt(takenAs(oldFile)).then(isComplete, () => false));

/** Whether the old database must stay, because no backup holds all of its values. */
const keepsDatabase = (oldFile: string): Promise<boolean> =>
  backupAt(takenAs(oldFile)).then(
    ({ manifest }) => inexactValuesIn(manifest).length > 0,
    () => true,
  );

/** Describes the backup of the old state. The result is deterministic, so that a retried restore makes only one. */
export const aboutOld = ({ id, plan, actor, askedAtMs, replaced }: ReplaceRequest) =>
  ({
    fleet: plan.fleet,
    target: plan.target,
    kind: 'replaced',
    takenAt: new Date(askedAtMs).toISOString(),
    actor,
    reason: `replaced by ${id}`,
    revision: plan.source.commit,
    ...replaced,
  }) as const;

/** Moves the new stores to the state's disk and syncs them. */
export async function carry(from: string, incoming: string, id: string): Promise<void> {
  await mkdir(incoming, { mode: 0o700 });
  await writeFile(join(incoming, 'id'), id, { mode: 0o600 });
  await renameOrCopy(from, join(incoming, 'new'));
  // One call for the whole file system is far quicker than one for each file.
  await outputOf('sync', ['-f', incoming], { env: { PATH: '/usr/bin:/bin', LC_ALL: 'C' } });
}
