import type { ReplaceRequest, RestoreRequest, VerifiedBackup } from '@idunn/authority';
import type { Plan, StateContract } from '@idunn/config';
import { catalogue, type Outcome, ok, refusal, refused, SERVER_STORE_KINDS, SERVERS } from '@idunn/kernel';
import { isThere } from '@idunn/kernel/state-files';
import { makeDirectory } from '@idunn/system/files';
import { writeRows } from '../store/root.ts';
import type { ServerRestore } from '../store/server-port.ts';
import { serverFor, storesFor } from '../store/stores.ts';
import type { BackupDeps } from './copy-state.ts';
import { isFetched, verifyFetched } from './fetched.ts';
import { type BackupManifest, migrationFacts, pulledImages } from './manifest.ts';
import { whyImmovable } from './obstacles.ts';
import { restoresOnly, stateOf } from './stores.ts';
import { unpackedIn, type VerifyRequest, verifyBackup } from './verify.ts';

/**
 * For a server's own snapshot file, returns how to make a state of it in a new directory. `null` for any other file.
 */
export type SnapshotImport = (
  file: string,
  plan: Plan,
) => Promise<((to: string, signal: AbortSignal) => Promise<Outcome<VerifiedBackup>>) | null>;

export interface StagingDeps extends BackupDeps {
  readonly importOf?: SnapshotImport | undefined;
  /** Refuses a plan whose secrets cannot be read now. */
  readonly checkSecrets?: (plan: Plan) => Promise<Outcome<unknown>>;
}

/** Makes a backup's content in a new directory without reading its archives. `null` if that is not possible. */
export type QuickUnpack = (to: string) => Promise<Outcome<unknown> | null>;

interface Staged {
  readonly plan: Plan;
  readonly digest: string;
  /** The backup's manifest. A bare dump has none. */
  readonly manifest?: BackupManifest;
}

export const databaseRestoreOf = (
  deps: BackupDeps,
  { id, plan }: Pick<RestoreRequest, 'id' | 'plan'>,
): ServerRestore | null => serverFor(deps.servers, stateOf(plan))?.restoreOf(stateOf(plan), id) ?? null;

/**
 * Keeps verified backups ready until they are used: their files unpacked in scratch, and their dump loaded into a new
 * database. After a daemon crash a backup is verified again.
 */
export class RestoreStaging {
  readonly #deps: StagingDeps;
  /** The backups that are ready, by the id of their restore. */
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
    const loaded = await this.#load(request, staged, unpacked.value, signal);
    if (!loaded.ok || signal.aborted) await this.#clear(id, plan);
    else this.#waiting.set(id, { ...staged, digest: loaded.value.digest });
    return loaded;
  }

  async unpack(
    { id, plan, file, fromService, accept }: RestoreRequest,
    signal: AbortSignal,
  ): Promise<Outcome<VerifiedBackup>> {
    const { scratch } = this.#deps;
    const state = stateOf(plan);
    const server = serverFor(this.#deps.servers, state);
    const importTo = await this.#deps.importOf?.(file, plan);
    if (importTo) {
      await scratch.begin(id);
      const imported = await importTo(unpackedIn(scratch, id), signal);
      if (imported.ok) this.#waiting.set(id, { plan, digest: imported.value.digest });
      else await scratch.end(id);
      return imported;
    }
    const bare = server === null ? await this.#whyNoServer(file, plan) : await server.readDump(file, state);
    if (bare?.ok === true) {
      await scratch.begin(id);
      this.#waiting.set(id, { plan, digest: bare.value.digest });
    }
    if (bare !== null) return bare;
    // A missing root is created after the backup has been verified.
    const immovable = isThere(state.root) ? whyImmovable(state) : null;
    if (immovable !== null) return refused(immovable);
    const verified = await this.#verified({ id, file, state, fromService, linked: 'link-back', accept }, signal);
    if (!verified.ok) return verified;
    const manifest = verified.value;
    const { digest, takenAt, stateSchema, epoch, revision, unverified, warnings } = manifest;
    this.#waiting.set(id, { plan, digest, manifest });
    if (signal.aborted) await this.discard(id);
    return ok({
      digest,
      takenAt,
      stateSchema,
      epoch,
      revision,
      ...migrationFacts(manifest),
      ...pulledImages(manifest),
      ...(unverified && { unverified }),
      ...(warnings && { warnings }),
    });
  }

  /** Leaves the verified content ready, with its new lease rows. */
  async stage(request: ReplaceRequest, signal: AbortSignal, quickly?: QuickUnpack): Promise<Outcome<unknown>> {
    const { id, plan, file, digest } = request;
    const { scratch } = this.#deps;
    if (quickly !== undefined && !this.#waiting.has(id)) {
      await scratch.begin(id);
      const made = await quickly(unpackedIn(scratch, id));
      if (made?.ok === false) return scratch.end(id).then(() => made);
      if (made !== null) this.#waiting.set(id, { plan, digest });
    }
    const verified = this.#waiting.has(id) ? null : await this.#verifyLate(request, signal);
    if (verified?.ok === false) return verified;
    const staged = this.#waiting.get(id);
    if (staged?.digest !== digest && staged?.manifest?.project?.unpackedDigest !== digest) {
      return refused(refusal('restore-failed', `${file} has changed since it was checked.`));
    }
    return writeRows(request.plan, unpackedIn(scratch, id), request, scratch.contextOf(id, signal));
  }

  /** The manifest of what is ready. There is none if that was not unpacked from the backup's file. */
  manifestOf(id: string): BackupManifest | undefined {
    return this.#waiting.get(id)?.manifest;
  }

  /** Deletes what was made ready for a restore that has ended. */
  async discard(id: string): Promise<void> {
    const staged = this.#waiting.get(id);
    if (staged !== undefined) await this.#clear(id, staged.plan);
  }

  /** Drops a loaded database that no restore waits for. A crash or an absent server leaves one. */
  async sweep(state: StateContract): Promise<void> {
    const isAwaited = [...this.#waiting.values()].some(({ plan }) => plan.state?.stateId === state.stateId);
    if (!isAwaited) await serverFor(this.#deps.servers, state)?.sweep(state);
  }

  /** Fetched files stay on the state's disk until the exchange, so their scratch directory gets only the lease rows. */
  async #verified(request: VerifyRequest, signal: AbortSignal): Promise<Outcome<BackupManifest>> {
    const [{ scratch }, { id, file, state, fromService }] = [this.#deps, request];
    if (!isFetched(file, state)) {
      const verified = await verifyBackup(scratch, request, signal);
      return verified.ok ? ok(verified.value.manifest) : verified;
    }
    const manifest = await verifyFetched(file, state, fromService);
    if (manifest.ok) await scratch.begin(id).then(() => makeDirectory(unpackedIn(scratch, id)));
    return manifest;
  }

  /** Sessions are checked first, so that a restore that waits for one does not unpack the backup at each attempt. */
  async #verifyLate(request: ReplaceRequest, signal: AbortSignal): Promise<Outcome<unknown>> {
    const keepsDatabase = restoresOnly('files', request);
    const { id, plan, digest } = request;
    const database = keepsDatabase ? null : databaseRestoreOf(this.#deps, request);
    const sessions = await database?.checkSessions();
    if (sessions?.ok === false) return sessions;
    const cloned = stateOf(plan).stores.length === 0 ? await database?.hasClone() : undefined;
    if (cloned?.ok === false) return cloned;
    if (cloned?.value !== true) return this.verify({ ...request, keepsDatabase }, signal);
    // The clone is the whole state. So this undo works even on a disk that the migration has filled.
    await this.#deps.scratch.begin(id);
    return ok(this.#waiting.set(id, { plan, digest }));
  }

  async #clear(id: string, plan: Plan): Promise<void> {
    this.#waiting.delete(id);
    await this.#deps.scratch.end(id);
    await databaseRestoreOf(this.#deps, { id, plan })?.discard();
  }

  /** Refuses the dump of a server that the state lacks. */
  async #whyNoServer(file: string, plan: Plan): Promise<Outcome<never> | null> {
    for (const kind of SERVER_STORE_KINDS) {
      if ((await this.#deps.servers?.[kind]?.readDump(file, stateOf(plan)))?.ok !== true) continue;
      const reason = `${file} is a ${SERVERS[kind].title} dump, and ${plan.target} has no such store.`;
      const remedy = catalogue[`${kind}-not-used`].remedy;
      // The engine and older records know one code for this, whatever the server.
      return refused(refusal('postgres-not-used', reason, { remedy }));
    }
    return null;
  }

  /** Loads the backup into each store. The root comes first, because it refuses quickly. */
  async #load(
    request: RestoreRequest,
    { plan, manifest }: Staged,
    backup: VerifiedBackup,
    signal: AbortSignal,
  ): Promise<Outcome<VerifiedBackup>> {
    const { scratch, servers } = this.#deps;
    const order = { ...request, manifest, unpacked: unpackedIn(scratch, request.id) };
    let loaded: Outcome<VerifiedBackup> = ok(backup);
    for (const store of storesFor(servers, stateOf(plan)).toReversed())
      if (loaded.ok) loaded = await store.load(order, loaded.value, scratch.contextOf(request.id, signal));
    return loaded;
  }
}
