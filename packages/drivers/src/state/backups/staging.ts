import { join } from 'node:path';
import type { ReplaceRequest, RestoreRequest, VerifiedBackup } from '@idunn/authority';
import { type Outcome, ok, refusal, refused } from '@idunn/kernel';
import { isThere } from '@idunn/kernel/state-files';
import type { Plan, StateContract } from '@idunn/release';
import { unlinkIfThere } from '../../system/files.ts';
import { DatabaseRestore, dropIncoming } from '../postgres/restore.ts';
import { readBareDump } from './bare-dump.ts';
import type { BackupManifest } from './manifest.ts';
import { whyImmovable, whyNoRoomBeside } from './obstacles.ts';
import { runArchiver } from './run-archiver.ts';
import { DUMP, replacedPartOf, restoresOnly, restoringOnly, stateOf } from './stores.ts';
import { type BackupDeps, serversOf } from './take.ts';
import { unpackedIn, verifyBackup } from './verify.ts';

export interface StagingDeps extends BackupDeps {
  /** Refuses a plan whose secrets cannot be read now. */
  readonly checkSecrets?: (plan: Plan) => Promise<Outcome<unknown>>;
}

interface Staged {
  readonly plan: Plan;
  readonly digest: string;
  /** A bare dump has none. */
  readonly manifest?: BackupManifest;
}

export const databaseRestoreOf = (
  deps: BackupDeps,
  { id, plan }: Pick<RestoreRequest, 'id' | 'plan'>,
): DatabaseRestore | null =>
  plan.state?.postgres === undefined ? null : new DatabaseRestore(serversOf(deps), plan.state, id);

/**
 * Keeps verified backups ready until they are used: their files unpacked in scratch, and their dump loaded into a new
 * database. After a daemon crash a backup is verified again.
 */
export class RestoreStaging {
  readonly #deps: StagingDeps;
  /** By restore id. */
  readonly #waiting = new Map<string, Staged>();

  constructor(deps: StagingDeps) {
    this.#deps = deps;
  }

  /** Does all that a restore can do while the service runs, so that little is left to fail once it has stopped. */
  async verify(request: RestoreRequest, signal: AbortSignal): Promise<Outcome<VerifiedBackup>> {
    const { id, plan } = request;
    const secrets = request.restarts === true ? await this.#deps.checkSecrets?.(plan) : undefined;
    if (secrets?.ok === false) return secrets;
    const unpacked = await this.unpack(request, signal);
    const staged = this.#waiting.get(id);
    if (!unpacked.ok || staged === undefined) return unpacked;
    const state = stateOf(plan);
    const { manifest } = staged;
    const cramped =
      manifest && isThere(state.root) ? whyNoRoomBeside(state, this.#deps.scratch.pathOf(id), manifest) : null;
    // Write the rows once as a test. They are rewritten when the epoch is decided.
    const ready = cramped === null ? await this.#writeRows(request, unpacked.value, signal) : refused(cramped);
    const loaded = ready.ok ? await this.#load(request, unpacked.value, signal) : ready;
    if (!loaded.ok || signal.aborted) await this.#clear(id, plan);
    else this.#waiting.set(id, { ...staged, digest: loaded.value.digest });
    return loaded;
  }

  async unpack({ id, plan, file }: RestoreRequest, signal: AbortSignal): Promise<Outcome<VerifiedBackup>> {
    const { scratch } = this.#deps;
    const state = stateOf(plan);
    const bare = await readBareDump(file, state);
    if (bare?.ok === true && state.postgres === undefined) {
      return refused(
        refusal('postgres-not-used', `${file} is a PostgreSQL dump, and ${plan.target} has no such store.`),
      );
    }
    if (bare?.ok === true) {
      await scratch.begin(id);
      this.#waiting.set(id, { plan, digest: bare.value.digest });
    }
    if (bare !== null && state.postgres !== undefined) return bare;
    // A missing root is created after the backup has been verified.
    const immovable = isThere(state.root) ? whyImmovable(state) : null;
    if (immovable !== null) return refused(immovable);
    const verified = await verifyBackup(scratch, { id, file, state }, signal);
    if (!verified.ok) return verified;
    const { manifest } = verified.value;
    const { digest, takenAt, stateSchema, epoch, unverified, warnings } = manifest;
    this.#waiting.set(id, { plan, digest, manifest });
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

  /** Leaves the verified content ready, with its new lease rows. */
  async stage(request: ReplaceRequest, signal: AbortSignal): Promise<Outcome<unknown>> {
    const { id, file, digest } = request;
    const verified = this.#waiting.has(id) ? null : await this.#verifyLate(request, signal);
    if (verified?.ok === false) return verified;
    if (this.#waiting.get(id)?.digest !== digest) {
      return refused(refusal('restore-failed', `${file} has changed since it was verified.`));
    }
    return this.#writeRows(request, request, signal);
  }

  /** Deletes what was made ready for a restore that has ended. */
  async discard(id: string): Promise<void> {
    const staged = this.#waiting.get(id);
    if (staged !== undefined) await this.#clear(id, staged.plan);
  }

  /** Drops a loaded database that no restore waits for. A crash or an absent server leaves one. */
  async sweep(state: StateContract): Promise<void> {
    const isAwaited = [...this.#waiting.values()].some(({ plan }) => plan.state?.stateId === state.stateId);
    if (state.postgres !== undefined && !isAwaited) await dropIncoming(serversOf(this.#deps), state);
  }

  /** Sessions are checked first, so that a restore that waits for one does not unpack the backup at each attempt. */
  async #verifyLate(request: ReplaceRequest, signal: AbortSignal): Promise<Outcome<unknown>> {
    const keepsDatabase = restoresOnly('files', request);
    const sessions = keepsDatabase ? undefined : await databaseRestoreOf(this.#deps, request)?.checkSessions();
    return sessions?.ok === false ? sessions : this.verify({ ...request, keepsDatabase }, signal);
  }

  async #clear(id: string, plan: Plan): Promise<void> {
    this.#waiting.delete(id);
    await this.#deps.scratch.end(id);
    await databaseRestoreOf(this.#deps, { id, plan })?.discard();
  }

  async #load(request: RestoreRequest, backup: VerifiedBackup, signal: AbortSignal): Promise<Outcome<VerifiedBackup>> {
    const database = databaseRestoreOf(this.#deps, request);
    if (database === null) return ok(backup);
    const surviving =
      request.keepsDatabase === true && !restoresOnly('database', backup) ? await database.survivingSchema() : ok(null);
    if (!surviving.ok) return surviving;
    if (surviving.value !== null) {
      const warnings = [...(backup.warnings ?? []), 'The server still has the database, so Idunn kept it.'];
      return ok({ ...backup, digest: restoringOnly('files', backup.digest), stateSchema: surviving.value, warnings });
    }
    const sessions = await database.checkSessions();
    if (!sessions.ok) return sessions;
    const unpacked = join(unpackedIn(this.#deps.scratch, request.id), DUMP);
    const hasDump = this.#waiting.get(request.id)?.manifest?.stores.some(({ kind }) => kind === 'postgres');
    const loaded = await database.load(
      restoresOnly('database', backup) ? request.file : hasDump ? unpacked : null,
      signal,
    );
    await unlinkIfThere(unpacked);
    if (!loaded.ok) return loaded;
    const warnings = [...(backup.warnings ?? []), ...loaded.value];
    return ok({ ...backup, ...(warnings.length > 0 && { warnings }) });
  }

  #writeRows(
    { id, plan }: RestoreRequest,
    backup: Pick<VerifiedBackup, 'digest' | 'epoch' | 'stateSchema'>,
    signal: AbortSignal,
  ): Promise<Outcome<unknown>> {
    const { scratch } = this.#deps;
    const row = { epoch: backup.epoch, stateSchema: backup.stateSchema };
    const orders = { kind: 'rows', copy: unpackedIn(scratch, id), state: replacedPartOf(plan, backup), row } as const;
    return runArchiver(orders, scratch.contextOf(id, signal));
  }
}
