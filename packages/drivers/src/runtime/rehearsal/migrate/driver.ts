import type { MigrationBackup, MigrationEnd, MigrationGrant, MigrationPort, StateChange } from '@idunn/authority';
import { inLocalContainer, traitsOf } from '@idunn/config';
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
import { MARKS } from '@idunn/kernel/messages';
import { type BackupFile, backUpFor, backupAt, type ServerMigration, serverFor, whyLiveUnshared } from '@idunn/stores';
import { stateOf } from '@idunn/stores/backups/restore';
import { closeState, inForeground, openState, urgently } from '@idunn/system';
import type { LookPort } from '../look/port.ts';
import type { MigrationDeps } from './deps.ts';
import { GrantStore } from './grant-store.ts';
import { rehearseChange } from './rehearse.ts';
import { inspectOnCopy, lookOnCopy } from './replay.ts';
import { checkStores, finishAside, setAside, whyNotFenced } from './stores.ts';
import { type LiveTasks, type PreparedTasks, programStepsOf, type TasksEnd } from './tasks.ts';
import { databaseUndoOf, fingerprintFiles, fingerprintState, isAsBefore, prepareUndo } from './undo.ts';

export interface MigrationDriverOptions extends MigrationDeps {
  /** A private directory on a disk, for the grants. */
  readonly directory: string;
  /** The commit that served last, for a grant that names none. */
  readonly revisionOf?: (target: string) => Promise<string | null>;
  readonly onBackup?: (backup: BackupFile) => void;
}

/** Backs up and migrates states. It first ends the migrations that an earlier daemon left. */
export class Migrations implements MigrationPort {
  readonly #deps: MigrationDriverOptions;
  readonly #live: LiveTasks;
  readonly #grants: GrantStore;
  readonly #swept: Promise<unknown>;
  readonly #turns = new Turns();
  /** The abort controller of each running call, by grant. */
  readonly #busy = new Map<string, AbortController>();

  constructor(options: MigrationDriverOptions, live?: { readonly tasks: LiveTasks; readonly swept: Promise<unknown> }) {
    this.#live = live?.tasks ?? options.programs;
    this.#deps = options;
    this.#grants = new GrantStore(options.directory);
    this.#swept = Promise.all([live?.swept, this.#live.sweep().catch(() => {})]);
  }

  /** A port that rehearses and backs up here too, but has `tasks` run the programs on the live state. */
  runningBy(tasks: LiveTasks): MigrationPort {
    return new Migrations(this.#deps, { tasks, swept: this.#swept });
  }

  rehearse: MigrationPort['rehearse'] = async (change, signal, progress) => {
    await this.#swept;
    const rehearse: MigrationDeps['rehearse'] = (request, stop) => this.#deps.rehearse(request, stop, progress);
    const { inBackground = inForeground } = this.#deps;
    return inBackground(
      'rehearsal',
      signal,
      (stop) => rehearseChange({ ...this.#deps, rehearse }, forRehearsal(change), stop),
      { progress },
    );
  };

  replay: NonNullable<MigrationPort['replay']> = async (change, signal) => {
    const inspected = await this.inspect(change, signal);
    return inspected.ok ? ok(inspected.value.pages) : inspected;
  };

  inspect: NonNullable<MigrationPort['inspect']> = async (change, signal) => {
    await this.#swept;
    const { inBackground = inForeground } = this.#deps;
    return inBackground('rehearsal', signal, (stop) => inspectOnCopy(this.#deps, change, stop));
  };

  look: LookPort['run'] = async (orders, signal, listener) => {
    await this.#swept;
    const { inBackground = inForeground } = this.#deps;
    return inBackground('rehearsal', signal, (stop) => lookOnCopy(this.#deps, orders, stop, listener));
  };

  backUp(grant: MigrationGrant, outer: AbortSignal): Promise<Outcome<MigrationBackup>> {
    const { backup, clock, directoryOf, revisionOf, onBackup } = this.#deps;
    const { target, source } = grant.plan;
    return this.#inPause(grant, outer, async (signal) => {
      const record = this.#grants.read(grant);
      if (record.backup !== null) return ok(await withSize(record.backup));
      const voidReason = await this.#whyVoid(grant);
      if (voidReason !== null) return refuseAsVoid(voidReason);

      const directory = await directoryOf(target, grant.backupRoot);
      const revision = grant.revision ?? (await revisionOf?.(target)) ?? source.commit;
      const paused = grant.overlap ? null : await databaseUndoOf(this.#deps, stateOf(grant.plan))?.pauseWriters?.();
      if (paused?.ok === false) return paused;
      const taken = await backUpFor(backup, grant, { id: grant.id, directory, atMs: clock.wallMs(), revision }, signal);
      if (!taken.ok) return taken;
      const { file, manifest } = taken.value;

      // The undo is prepared under the state's lock, because a scheduled backup has a session in the database.
      const undo = await backup.inTurn(stateOf(grant.plan).root, () => prepareUndo(this.#deps, grant, manifest));
      if (!undo.ok) return undo;
      const savedBackup = { file, digest: manifest.digest, ...(undo.value && { undo: undo.value }) };
      const before = grant.overlap ? {} : await fingerprintState(this.#deps, grant.plan);
      await this.#grants.write(grant, { backup: savedBackup, before });
      onBackup?.(taken.value);
      return ok({ ...savedBackup, bytes: taken.value.bytes });
    });
  }

  run(grant: MigrationGrant, outer: AbortSignal): Promise<Outcome<MigrationEnd>> {
    return this.#inPause(grant, outer, async (signal) => {
      const record = this.#grants.read(grant);
      if (record.status === 'spent') return this.#endOf(grant);
      if (record.backup === null && !grant.withoutBackup) return refuseAsVoid('no backup was taken for it');
      const backupWarnings = record.backup === null ? null : await warningsOf(record.backup);
      // Queue behind other work on the state, so that no backup copies a half-migrated state.
      return this.#deps.backup.inTurn(stateOf(grant.plan).root, () => this.#runOnce(grant, backupWarnings, signal));
    });
  }

  revoke: MigrationPort['revoke'] = (grant) => {
    this.#busy.get(grant.id)?.abort();
    return this.#inTurn(grant, null, async () => {
      if (this.#grants.read(grant).status !== 'spent') return this.#void(grant);
      const end = await this.#endOf(grant);
      return end.ok ? seen(end.value) : unknown(end.refusal.reason);
    }).catch((error: unknown) => unknown(messageOf(error)));
  };

  isUnchanged(grant: MigrationGrant): Promise<boolean> {
    return this.#inTurn(grant, null, async () => {
      const { before, status, end } = this.#grants.read(grant);
      const mayStillRun = status === 'spent' && end === null;
      return before !== undefined && !mayStillRun && isAsBefore(this.#deps, grant.plan, before);
    }).catch(() => false);
  }

  whyUnshared: NonNullable<MigrationPort['whyUnshared']> = (plan, signal) =>
    whyLiveUnshared(stateOf(plan), this.#deps.backup.scratch.contextOf(`sharing-${plan.target}`, signal));

  async discardUndo({ id, plan }: MigrationGrant): Promise<Outcome<'discarded'>> {
    const dropped = await databaseUndoOf(this.#deps, stateOf(plan))?.discard(id);
    return dropped?.ok === false ? dropped : ok('discarded');
  }

  /**
   * Runs `act` under the target's lock, and with urgent priority if visitors wait for it. Nobody waits during an
   * overlap, because the old version still serves. A preview's work is never urgent.
   */
  #inPause<T>(grant: MigrationGrant, outer: AbortSignal, act: (signal: AbortSignal) => Promise<T>): Promise<T> {
    if (grant.overlap || grant.plan.launch.isolated !== undefined) return this.#inTurn(grant, outer, act);
    const { timers } = this.#deps.backup.scratch.contextOf(grant.id, outer);
    return this.#inTurn(grant, outer, (signal) => urgently(timers, () => act(signal)));
  }

  async #void(grant: MigrationGrant): Promise<Evidence<never>> {
    await this.#grants.write(grant, { status: 'void' });
    const database = this.#databaseOf(grant);
    const locked = database?.mayBeOpen() ? await database.lockOut() : null;
    if (locked?.ok === false) return unknown(MARKS.loginOpen + locked.refusal.reason);
    await database?.forget();
    return absent;
  }

  /** Spends the grant and migrates the live state. `backupWarnings` is `null` if the grant has no backup. */
  async #runOnce(
    grant: MigrationGrant,
    backupWarnings: readonly string[] | null,
    signal: AbortSignal,
  ): Promise<Outcome<MigrationEnd>> {
    const { lease, backup, clock } = this.#deps;
    const { id, plan, epoch } = grant;
    const state = stateOf(plan);
    const user = await this.#live.userOf(grant);
    if (!user.ok) return user;
    const runs = user.value;
    const context = backup.scratch.contextOf(id, signal);

    const beganMs = clock.monotonicMs();
    const steps = await this.#prepare(grant, signal);
    if (!steps.ok) {
      await this.#live.end(id);
      return steps;
    }

    await this.#grants.write(grant, { status: 'spent' });
    const failed = (detail: string): TasksEnd => ({ outcome: signal.aborted ? 'interrupted' : 'failed', detail });
    const withWarnings = (end: TasksEnd, after: readonly string[] = []) => {
      const warnings = [...new Set([...(backupWarnings ?? []), ...after])];
      return { ...end, ...(warnings.length > 0 && { warnings }) };
    };
    let programMs = 0;
    const runPrograms = (): Promise<TasksEnd> => {
      const startedMs = clock.monotonicMs();
      return steps.value.run(signal).finally(() => (programMs = Math.round(clock.monotonicMs() - startedMs)));
    };

    const migrate = async (): Promise<TasksEnd> => {
      // A grant without migrations asks for empty stores. `#close` turns this result into a success if the swap took
      // place.
      if (grant.migrations.length === 0) return failed((await setAside(this.#deps, grant, signal)) ?? '');
      if (steps.value.count === 0 || !traitsOf(state).hasFiles) return withWarnings(await runPrograms());
      // The incumbent has the files open and goes on writing, so they are neither handed over nor checked.
      if (grant.overlap) return withWarnings(await runPrograms());

      // Close our connections: a migration may need exclusive access, for example to change the page size.
      await lease.release(state);
      const opened = runs === null ? null : await openState(state, runs);
      if (opened?.ok === false) return failed(opened.refusal.reason);
      // Take the fingerprint again, because closing a database may have written its log into it.
      const fingerprints = this.#grants.read(grant).before;
      if (fingerprints !== undefined)
        await this.#grants.write(grant, { before: { ...fingerprints, ...(await fingerprintFiles(plan)) } });

      const programsEnd = await runPrograms();
      if (programsEnd.outcome !== 'succeeded') return programsEnd;
      const checked = await checkStores(lease, state, { epoch, runs, wasSound: backupWarnings?.length === 0 }, context);
      if ('broken' in checked) return failed(`the migration left the stores unusable: ${checked.broken}`);
      return withWarnings(programsEnd, checked.warnings);
    };

    const result = await migrate().catch((error: unknown) => failed(messageOf(error)));
    return this.#close(grant, { ...result, tookMs: Math.round(clock.monotonicMs() - beganMs), programMs });
  }

  /** Does all that can be refused without spending the grant. */
  async #prepare(grant: MigrationGrant, signal: AbortSignal): Promise<Outcome<PreparedTasks>> {
    const database = this.#databaseOf(grant);
    const url = await database?.url();
    if (url?.ok === false) return url;
    const run = { id: grant.id, change: grant, log: this.#logOf(grant), ...(url && { database: { url: url.value } }) };
    const steps = await this.#live.prepare(run);
    if (!steps.ok) return steps;
    const why = signal.aborted ? 'it was withdrawn' : await this.#whyVoid(grant);
    if (why !== null) return refuseAsVoid(why);
    const opened = await database?.open();
    return opened?.ok === false ? opened : steps;
  }

  /** The result of a migration whose single-use grant was already used. */
  async #endOf(grant: MigrationGrant): Promise<Outcome<MigrationEnd>> {
    const { end } = this.#grants.read(grant);
    if (end !== null) return ok(end);
    const output = await this.#live.lastWords({ id: grant.id, log: this.#logOf(grant) });
    // Without a program to run, nothing can be half done.
    const isIdle = grant.migrations.length > 0 && programStepsOf(grant).length === 0;
    const detail = isIdle ? 'the service migrates by itself' : `the daemon or agent that ran it ended${output}`;
    return this.#close(grant, { outcome: isIdle ? 'succeeded' : 'interrupted', tookMs: 0, detail });
  }

  /**
   * Records the result once no process or session is left and no swap is half done. For a fresh state root, the swap
   * decides the result.
   */
  async #close(grant: MigrationGrant, result: MigrationEnd): Promise<Outcome<MigrationEnd>> {
    const { lease } = this.#deps;
    const database = this.#databaseOf(grant);
    const surviving = await this.#live.end(grant.id);
    const locked = await database?.lockOut();
    const whyOpen = locked?.ok === false ? MARKS.loginOpen + locked.refusal.reason.replace(/\.$/, '') : null;
    const whyMayWrite = surviving ?? whyOpen;
    if (whyMayWrite !== null)
      return refused(refusal('migration-not-ended', `The migration may still write: ${whyMayWrite}.`));

    const aside = grant.migrations.length === 0 ? await finishAside(lease, grant) : ok(null);
    if (!aside.ok) return aside;
    if (traitsOf(grant.plan.state).hasFiles && !grant.overlap) await this.#closeFiles(grant);

    const detail = `the old stores are in ${aside.value}`;
    const explained = (await database?.explain(result)) ?? result;
    const end = aside.value === null ? explained : { ...result, outcome: 'succeeded' as const, detail };
    await this.#grants.write(grant, { end });
    await database?.forget();
    return ok(end);
  }

  async #closeFiles({ plan, release }: MigrationGrant): Promise<void> {
    const { lease } = this.#deps;
    const state = stateOf(plan);
    const user = await this.#live.userOf({ plan, release });
    // Reopen the databases: a candidate with its own user can read one only while another process has it open.
    await lease.prepare(state);
    // If the user's access cannot be revoked now, it is revoked before the next start.
    if (user.ok && user.value !== null) await closeState(state, user.value);
  }

  /** The grant's access to the live database. It is `null` unless the grant runs a program on a state with a server. */
  #databaseOf(grant: MigrationGrant): ServerMigration | null {
    if (programStepsOf(grant).length === 0) return null;
    return serverFor(this.#deps.servers, stateOf(grant.plan))?.migrationOf(grant, this.#deps.directory) ?? null;
  }

  async #whyVoid(grant: MigrationGrant): Promise<string | null> {
    const { status } = this.#grants.read(grant);
    if (status !== 'open') return status === 'void' ? 'it was revoked' : 'it is spent';
    return whyNotFenced(this.#deps.lease, stateOf(grant.plan), grant);
  }

  #logOf({ id, plan }: MigrationGrant): string {
    return this.#live.logOf(plan.target, id);
  }

  /** Runs the calls for one target one at a time. Both `outer` and `revoke` abort the signal that `act` gets. */
  #inTurn<T>({ id, plan }: MigrationGrant, outer: AbortSignal | null, act: (signal: AbortSignal) => Promise<T>) {
    return this.#turns.take(plan.target, async () => {
      const revocation = new AbortController();
      this.#busy.set(id, revocation);
      await this.#swept;
      return act(AbortSignal.any([revocation.signal, outer ?? revocation.signal])).finally(() => this.#busy.delete(id));
    });
  }
}

/**
 * Makes both builds run in local containers. The incumbent may have run in a cluster even if the new build does not.
 */
const forRehearsal = ({ plan, incumbent, ...change }: StateChange): StateChange => ({
  ...change,
  plan: inLocalContainer(plan),
  ...(incumbent && { incumbent: { ...incumbent, plan: inLocalContainer(incumbent.plan) } }),
});

const warningsOf = ({ file }: MigrationBackup): Promise<readonly string[]> =>
  backupAt(file).then(
    ({ manifest }) => manifest.warnings ?? [],
    () => [],
  );

const withSize = (backup: MigrationBackup): Promise<MigrationBackup> =>
  backupAt(backup.file).then(
    ({ bytes }) => ({ ...backup, bytes }),
    () => backup,
  );

const refuseAsVoid = (because: string): Outcome<never> =>
  refused(refusal('migration-grant-void', `The migration was not started: ${because}.`));
