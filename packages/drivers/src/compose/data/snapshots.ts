// Carries out the snapshot step of a project's deployment. The containers run their own migrations, so the step runs
// nothing except a PostgreSQL upgrade.

import { join } from 'node:path';
import type {
  MigrationBackup,
  MigrationEnd,
  MigrationGrant,
  MigrationRehearsal,
  StateChange,
  UnsavedServer,
} from '@idunn/authority';
import {
  absent,
  type Evidence,
  messageOf,
  type Outcome,
  ok,
  refusal,
  refused,
  seen,
  Turns,
  unknown,
} from '@idunn/kernel';
import { startsWithMark } from '@idunn/kernel/messages';
import { isThere } from '@idunn/kernel/state-files';
import type { ReleaseProgress } from '@idunn/release';
import {
  type BackupFile,
  backupAt,
  migrationFacts,
  positionOf,
  readPlaces,
  stateOf,
  whyImmovable,
} from '@idunn/stores';
import { GrantStore } from '../../runtime/rehearsal/migrate/grant-store.ts';
import { whyNotFenced } from '../../runtime/rehearsal/migrate/stores.ts';
import { dataDirectory } from '../names.ts';
import { copiedPlaces, updatePlaces } from '../outside/record.ts';
import { endUpgrade, upgradeLive } from '../postgres/live.ts';
import { FREEZE_BUDGET_MS } from './budget.ts';
import { factsOfCopy } from './facts.ts';
import { hardLinkQuestions } from './folders/choose.ts';
import { readSeen } from './folders/seen.ts';
import { folderWarnings } from './folders/warnings.ts';
import { holdsSnapshot, listUnpacked, packingJobs } from './packing.ts';
import { ProjectDataCopy, seconds } from './project-copy.ts';
import { snapshotPaths, snapshotRoot } from './snapshot-place.ts';
import type { ProjectStore } from './store.ts';

const NOTHING_RAN: MigrationEnd = { outcome: 'succeeded', tookMs: 0, detail: 'the project migrates by itself' };
const INTERRUPTED: MigrationEnd = { outcome: 'interrupted', tookMs: 0, detail: 'Idunn was stopped meanwhile.' };

export class ProjectSnapshots {
  readonly #store: ProjectStore;
  readonly #grants: GrantStore;
  readonly #turns = new Turns();
  /** The abort controller of each running call, by grant. */
  readonly #busy = new Map<string, AbortController>();
  /** By target, the servers that did not save before its pause. The snapshot in that pause makes no server save. */
  readonly #unsaved = new Map<string, readonly UnsavedServer[]>();

  constructor(store: ProjectStore) {
    this.#store = store;
    this.#grants = new GrantStore(join(store.deps.context.directories.state, 'migrations'));
  }

  /**
   * Copies as much as possible before the pause. That also reveals a full disk while the old version still serves. The
   * engine then decides whether the deployment goes on without a snapshot. `places` is the outcome of `updatePlaces`.
   */
  async prepare(
    { plan, backupRoot }: StateChange,
    rehearsed: MigrationRehearsal,
    places: Outcome<unknown>,
    signal: AbortSignal,
    progress?: ReleaseProgress,
  ): Promise<Outcome<MigrationRehearsal>> {
    const [{ context, backup, directoryOf }, state] = [this.#store.deps, stateOf(plan)];
    if (!isThere(dataDirectory(state))) return ok(rehearsed);
    const directory = await directoryOf(plan.target, backupRoot);
    if (!isThere(directory)) return refused(refusal('backup-unwritable', `The directory ${directory} does not exist.`));

    const isEmpty = startsWithMark(rehearsed.database?.untried, 'noData');
    if (!isEmpty) progress?.({ step: 'snapshot', text: 'preparing the snapshot' });
    const approach = (stop: AbortSignal) =>
      backup.inTurn(state.root, () =>
        this.#store.updateSnapshot({ target: plan.target, state, isDurable: true }, stop, async (copy) => {
          this.#unsaved.set(plan.target, await copy.save());
          return copy.approach();
        }),
      );
    const approached = places.ok
      ? await context.inBackground('backup', signal, approach, { directories: [state.root], progress })
      : places;
    // An upgrade deletes the old files, so it must be possible to undo it.
    const needsUndo = rehearsed.database?.containers?.upgrades !== undefined;
    if (!approached.ok) {
      const mayGoOn = approached.refusal.code === 'backup-no-space' && !needsUndo && !signal.aborted;
      return mayGoOn ? ok({ ...rehearsed, noRoomForBackup: approached.refusal }) : approached;
    }

    const { nextMs } = approached.value;
    const text = `${plan.target} may stand still for about ${seconds(nextMs)} during the snapshot`;
    if (nextMs > FREEZE_BUDGET_MS) progress?.({ step: 'snapshot', text });
    const added = [
      ...(nextMs > FREEZE_BUDGET_MS ? [`${text}.`] : []),
      ...(await folderWarnings(context, plan.target, state, backupRoot === undefined ? directory : null)),
    ];
    const warnings = added.length > 0 && { warnings: [...(rehearsed.warnings ?? []), ...added] };

    const obstacle = whyImmovable(state);
    if (obstacle !== null && needsUndo) return refused(obstacle);
    // The data is restored only if the old version fails on the new data. Without findings, assume that it does.
    const mayNeedUndo = (rehearsed.database?.breaksOld.length ?? 1) > 0;
    const undo = mayNeedUndo && obstacle !== null && { undo: { obstacles: [obstacle], losses: [] } };
    const folders = await readSeen(context, plan.target);
    const hardLinked = hardLinkQuestions(state.folderLinks, folders, folders.hardLinked);
    const expectedGapMs = rehearsed.expectedGapMs + Math.round(nextMs);
    const unsavedServers = this.#unsaved.get(plan.target) ?? [];
    const lacks = {
      ...(hardLinked.length > 0 && { hardLinked }),
      ...(unsavedServers.length > 0 && { unsavedServers }),
    };
    return ok({ ...rehearsed, expectedGapMs, ...undo, ...warnings, ...lacks });
  }

  backUp(grant: MigrationGrant, callerSignal: AbortSignal): Promise<Outcome<MigrationBackup>> {
    return this.#inTurn(grant, callerSignal, async (signal) => {
      const { backup: recordedBackup } = this.#grants.read(grant);
      if (recordedBackup !== null) return ok(recordedBackup);
      const why = await this.#whyVoid(grant);
      if (why !== null) return why;
      const taken = await this.#store.deps.backup.inTurn(stateOf(grant.plan).root, () => this.#take(grant, signal));
      if (!taken.ok) return taken;
      const { file, manifest } = taken.value;
      const backup = { file, digest: manifest.project?.unpackedDigest ?? manifest.digest };
      await this.#grants.write(grant, { backup });
      return ok(backup);
    });
  }

  run(grant: MigrationGrant, callerSignal: AbortSignal): Promise<Outcome<MigrationEnd>> {
    return this.#inTurn(grant, callerSignal, async (signal) => {
      const grantRecord = this.#grants.read(grant);
      if (grantRecord.status === 'spent') return ok(grantRecord.end ?? INTERRUPTED);
      const why =
        grantRecord.backup === null && !grant.withoutBackup
          ? refuseVoidGrant('no backup was taken for it')
          : await this.#whyVoid(grant);
      if (why !== null) return why;
      await this.#grants.write(grant, { status: 'spent' });
      const end = grant.upgrades ? await upgradeLive(this.#store.deps.context, grant, signal) : NOTHING_RAN;
      await this.#grants.write(grant, { end });
      return ok(end);
    });
  }

  revoke(grant: MigrationGrant): Promise<Evidence<MigrationEnd>> {
    this.#busy.get(grant.id)?.abort();
    return this.#inTurn(grant, null, async () => {
      const { status, end } = this.#grants.read(grant);
      if (grant.upgrades) await endUpgrade(this.#store.deps.context, grant);
      if (status === 'spent') return seen(end ?? INTERRUPTED);
      await this.#grants.write(grant, { status: 'void' });
      return absent;
    }).catch((error: unknown) => unknown(messageOf(error)));
  }

  /**
   * Whether the data still equals the grant's snapshot. The snapshot is the grant's only until another backup needs it.
   */
  isUnchanged({ id, plan }: MigrationGrant): Promise<boolean> {
    const [{ context, backup }, state] = [this.#store.deps, stateOf(plan)];
    const copy = new ProjectDataCopy(
      context,
      { target: plan.target, ...snapshotPaths(state), outside: copiedPlaces(state) },
      new AbortController().signal,
    );
    const compare = async () =>
      (await packingJobs(context, plan.target)).some((job) => job.takenBy === id && holdsSnapshot(job)) &&
      copy.isCurrent();
    return backup.inTurn(state.root, compare).catch(() => false);
  }

  async #take(grant: MigrationGrant, signal: AbortSignal): Promise<Outcome<BackupFile>> {
    const { context, lease, directoryOf } = this.#store.deps;
    const { id, plan, keepsSchema } = grant;
    const [{ fleet, target, source }, state] = [plan, stateOf(plan)];
    try {
      // Reuse a backup that an earlier daemon took, if that daemon died before it could record the backup in the grant.
      const earlierJob = (await packingJobs(context, target)).find(
        ({ takenBy, file }) => takenBy === id && isThere(file),
      );
      if (earlierJob !== undefined) return ok(await backupAt(earlierJob.file));

      // At a first deployment, the state root did not exist before this step.
      const places = readPlaces(state) ? null : await updatePlaces(context, { ...plan, backupRoot: grant.backupRoot });
      if (places?.ok === false) return places;
      // Take the time first. The old version may keep writing, so only earlier writes are certain to be in the copy.
      const takenAt = new Date(context.clock.wallMs()).toISOString();
      const update = { target, state, isDurable: true, isPaused: true };
      // With overlap, the old version still serves, so only the freeze delays visitors. `complete` keeps it short.
      const copied = await this.#store.updateSnapshot(update, signal, (copy) =>
        grant.overlap ? copy.complete(this.#unsaved.has(target)) : copy.catchUp(this.#unsaved.get(target)),
      );
      if (!copied.ok) return copied;

      const directory = await directoryOf(target, grant.backupRoot);
      const order = { takenBy: id, directory, stateRoot: state.root, copy: snapshotRoot(state) };
      const listed = await listUnpacked(context, order, {
        schema: 'idunn.backup-manifest/v1',
        fleet,
        target,
        // An upgrade's snapshot is the only way back, so it gets the kind `migration`, which routine pruning spares.
        kind: keepsSchema && !grant.upgrades ? 'deployment' : 'migration',
        takenAt,
        actor: 'idunn',
        reason: `before commit ${source.commit.slice(0, 12)}`,
        revision: grant.revision ?? source.commit,
        ...migrationFacts(grant),
        ...(grant.generatedSecrets && { generatedSecrets: grant.generatedSecrets }),
        ...(await positionOf(lease, state)),
        stateId: state.stateId,
        stores: [...state.stores],
        ...(await factsOfCopy(context, { state, release: grant.servedRelease }, copied.value)),
        losses: [],
        entries: copied.value.entries,
        contentBytes: copied.value.bytes,
      });
      return ok(listed);
    } catch (error) {
      const remedy = `Remove the cause, and run idunn up ${target} again.`;
      return refused(refusal('backup-failed', `The snapshot of ${target} failed: ${messageOf(error)}.`, { remedy }));
    }
  }

  async #whyVoid(grant: MigrationGrant): Promise<Outcome<never> | null> {
    const { status } = this.#grants.read(grant);
    if (status !== 'open') return refuseVoidGrant(status === 'void' ? 'it was revoked' : 'it is spent');
    const why = await whyNotFenced(this.#store.deps.lease, stateOf(grant.plan), grant);
    return why === null ? null : refuseVoidGrant(why);
  }

  #inTurn<T>({ id, plan }: MigrationGrant, callerSignal: AbortSignal | null, act: (signal: AbortSignal) => Promise<T>) {
    return this.#turns.take(plan.target, () => {
      const revocation = new AbortController();
      this.#busy.set(id, revocation);
      return act(AbortSignal.any([revocation.signal, callerSignal ?? revocation.signal])).finally(() =>
        this.#busy.delete(id),
      );
    });
  }
}

const refuseVoidGrant = (because: string): Outcome<never> =>
  refused(refusal('migration-grant-void', `The snapshot was not taken: ${because}.`));
