import type { Replaced, RestorePort, RestoreRequest, VerifiedBackup } from '@idunn/authority';
import { messageOf, type Outcome, ok, type Timers } from '@idunn/kernel';
import { queued } from '@idunn/kernel/helper';
import { OutsideRestorer } from '../outside/restorer.ts';
import type { SqliteLease } from '../sqlite-lease/driver.ts';
import { failed } from '../store/root-snapshot.ts';
import { copyState, type StateCopyRequest } from './copy-state.ts';
import type { BackupFile } from './directory.ts';
import { isFetched } from './fetched.ts';
import { type BackupFacts, withWarnings } from './manifest.ts';
import { isOfPath, PathRestorer } from './paths/path-restorer.ts';
import { type PrepareRequest, prepareParts } from './prepare.ts';
import { type ReplaceOrder, type RestoreDeps, Restorer, stateOf } from './restore.ts';
import { Scratch } from './scratch.ts';
import { RestoreStaging } from './staging.ts';
import { type TakeRequest, takeBackup } from './take.ts';
import { unpackedIn, type VerifyRequest, verifyBackup } from './verify.ts';
import { obstaclesTo } from './warnings.ts';

export interface BackupDriverOptions
  extends Pick<RestoreDeps, 'directoryOf' | 'checkSecrets' | 'servers' | 'importOf'> {
  /** Where states are copied and unpacked. Under root, workload users must be able to traverse to it. */
  readonly scratch: string;
  readonly lease: SqliteLease;
  readonly timers: Timers;
  readonly log: (text: string) => void;
}

export interface BackupDriver extends RestorePort {
  /** The scratch directories. Other temporary copies of states use them too, and get the same cleanup. */
  readonly scratch: Scratch;
  /** Runs work on a state after the backups and restores of it that are under way. */
  inTurn<T>(stateRoot: string, work: () => Promise<T>): Promise<T>;
  /**
   * Takes a backup. It queues behind other work on the state at once, even if the file's name is not known yet. Later
   * work waits for its copy, but not for the packing.
   */
  take(
    request: Omit<TakeRequest, 'file' | 'lacks'> & {
      readonly file: string | Promise<string>;
      readonly lacks?: Promise<readonly string[]>;
    },
    signal: AbortSignal,
  ): Promise<Outcome<BackupFile>>;
  /**
   * Copies a state as `take` does, and lets `use` read the copy instead of packing it. `use` may be aborted and called
   * again, as `HeldCopy.read` describes.
   */
  withCopy<T>(
    request: Omit<StateCopyRequest, 'shared' | 'lacks'> & { readonly lacks?: Promise<readonly string[]> },
    signal: AbortSignal,
    use: (directory: string, facts: BackupFacts, signal: AbortSignal) => Promise<Outcome<T>>,
  ): Promise<Outcome<T>>;
  /** Packs the shared parts ahead of a backup, while the program still runs. */
  prepare(request: PrepareRequest, signal: AbortSignal): Promise<Outcome<unknown>>;
  /** Checks a file as a restore would, and keeps nothing of it. */
  check(request: VerifyRequest, signal: AbortSignal): Promise<Outcome<BackupFile>>;
  /** Like `check`, but `work` first gets the unpacked files, and a signal that `close` aborts too. */
  withUnpacked<T>(
    request: VerifyRequest,
    signal: AbortSignal,
    work: (backup: BackupFile, directory: string, signal: AbortSignal) => Promise<Outcome<T>>,
  ): Promise<Outcome<T>>;
  replace(request: ReplaceOrder, signal: AbortSignal): Promise<Outcome<Replaced>>;
  readonly browse: PathRestorer['browse'];
  readonly copyPath: PathRestorer['copy'];
  /** Like `verify`, for a rehearsal, which needs no room beside the state. */
  readonly unpack: RestorePort['verify'];
  /** Deletes what a restore unpacked, after its transaction has ended. */
  discard(transaction: string): void;
  /** Aborts running copies and waits for their cleanup. */
  close(): Promise<void>;
}

/** Creates the driver. It first removes the unfinished work of a dead daemon. */
export function createBackupDriver({ scratch: root, timers, log, ...deps }: BackupDriverOptions): BackupDriver {
  const scratch = new Scratch(root, timers);
  const swept = scratch.sweep().catch((error: unknown) => log(`${root} cannot be cleared: ${messageOf(error)}`));
  const staging = new RestoreStaging({ scratch, ...deps });
  const outside = new OutsideRestorer(scratch);
  const restorer = new Restorer({ scratch, ...deps }, staging, outside);
  const closed = new AbortController();
  const orClosed = (signal: AbortSignal): AbortSignal => AbortSignal.any([signal, closed.signal]);
  const turns = new Map<string, Promise<unknown>>();
  const running = new Set<Promise<unknown>>();

  /**
   * Runs `work` under the state's lock, so that no backup copies half of a restore. Work that no longer needs the state
   * may release the lock early with `endTurn`.
   */
  async function inTurn<T>(stateRoot: string, work: (endTurn: () => void) => Promise<T>): Promise<T> {
    const turn = Promise.withResolvers<void>();
    const result = (turns.get(stateRoot) ?? swept).then(queued(() => work(turn.resolve)));
    const settled = result.catch(() => {});
    turns.set(stateRoot, turn.promise);
    running.add(settled);
    await settled;
    turn.resolve();
    running.delete(settled);
    if (turns.get(stateRoot) === turn.promise) turns.delete(stateRoot);
    return result;
  }

  const withCopy: BackupDriver['withCopy'] = (request, outer, use) =>
    inTurn(request.state.root, async (endTurn) => {
      const signal = orClosed(outer);
      try {
        await scratch.begin(request.id);
        const lacks = (await request.lacks) ?? [];
        const copied = await copyState({ scratch, ...deps }, { ...request, lacks }, signal);
        if (!copied.ok) return copied;
        endTurn();
        await using copy = copied.value.copy;
        return await copy.read(signal, (directory, stop) => use(directory, copied.value.facts, stop));
      } catch (error) {
        return failed(request, messageOf(error));
      } finally {
        await scratch.end(request.id);
      }
    });

  // The lock is named after the request and not the state, so it waits for no backup.
  const withUnpacked: BackupDriver['withUnpacked'] = (request, outer, work) =>
    inTurn(request.id, async () => {
      const signal = orClosed(outer);
      const verified = await verifyBackup(scratch, request, signal);
      try {
        if (!verified.ok) return verified;
        const { manifest } = verified.value;
        const obstacles = await obstaclesTo({ scratch, ...deps }, request, manifest);
        const backup = { ...verified.value, manifest: withWarnings(manifest, obstacles) };
        return await work(backup, unpackedIn(scratch, request.id), signal);
      } finally {
        await scratch.end(request.id);
      }
    });

  const paths = new PathRestorer(scratch, inTurn, outside);

  async function verifyWhole(request: RestoreRequest, signal: AbortSignal): Promise<Outcome<VerifiedBackup>> {
    const verified = await staging.verify(request, signal);
    if (!verified.ok) return verified;
    const root = isFetched(request.file, stateOf(request.plan)) ? request.file : unpackedIn(scratch, request.id);
    const checked = await outside.check(request, { root }, signal);
    return checked.ok ? verified : staging.discard(request.id).then(() => checked);
  }

  return {
    scratch,
    inTurn,
    take: (request, signal) =>
      inTurn(request.state.root, async (endTurn) => {
        await staging.sweep(request.state);
        return takeBackup(
          { scratch, ...deps },
          { ...request, file: await request.file, lacks: (await request.lacks) ?? [] },
          orClosed(signal),
          endTurn,
        );
      }),
    withCopy,
    prepare: (request, signal) => inTurn(request.state.root, () => prepareParts(scratch, request, orClosed(signal))),
    check: (request, signal) => withUnpacked({ ...request, linked: 'none' }, signal, async (backup) => ok(backup)),
    withUnpacked,
    browse: (request, signal) => paths.browse(request, orClosed(signal)),
    copyPath: (request, signal) => paths.copy(request, orClosed(signal)),
    // `close` waits for these three but does not abort them. Only their caller's signal does.
    unpack: (request, signal) => inTurn(stateOf(request.plan).root, () => staging.unpack(request, signal)),
    verify: (request, signal) =>
      isOfPath(request)
        ? paths.verify(request, signal)
        : inTurn(stateOf(request.plan).root, () => verifyWhole(request, signal)),
    replace: (request, signal) =>
      isOfPath(request)
        ? paths.replace(request, signal)
        : inTurn(stateOf(request.plan).root, async () =>
            outside.finish(request, await restorer.replace(request, signal), signal),
          ),
    discard: (id) =>
      void Promise.all([staging.discard(id), paths.discard(id)]).catch((error: unknown) => log(messageOf(error))),
    async close() {
      closed.abort();
      await Promise.all(running);
    },
  };
}
