import { stat, unlink } from 'node:fs/promises';
import { basename, join } from 'node:path';
import { askedEntry, type EngineApi, lastServed, onDuty, type Requester } from '@idunn/authority';
import { type BackupFile, type BackupListing, fileNameOf, hasSoundDatabases, listBackups } from '@idunn/drivers';
import { type Json, type Outcome, ok, refusal, refused } from '@idunn/kernel';
import type { Plan, StateContract } from '@idunn/release';
import type { DaemonContext } from '../context.ts';
import type { Drivers } from '../drivers.ts';
import { whyMachineRefuses } from '../machines/refusals.ts';
import { readRecord, readServicePlan } from '../records.ts';
import { type BackupSettings, backupDirectory, backupSettings } from './settings.ts';

export const IDUNN: Requester = { actor: 'idunn', tenant: 'local' };

export interface BackupOrder {
  readonly target: string;
  readonly kind: 'manual' | 'scheduled';
  readonly by: Requester;
  /** A new file, or a directory for one. */
  readonly to?: string | undefined;
}

type StatefulPlan = Plan & { readonly state: StateContract };

/** Takes, lists, checks and prunes the backups of a fleet's targets, and writes what it does into the history. */
export class BackupKeeper {
  readonly #context: DaemonContext;
  readonly #drivers: Pick<Drivers, 'backup' | 'release'>;
  readonly #engine: Pick<EngineApi, 'whyStateGone'> | undefined;

  /** Whoever takes backups gives the engine. */
  constructor(
    context: DaemonContext,
    drivers: Pick<Drivers, 'backup' | 'release'>,
    engine?: Pick<EngineApi, 'whyStateGone'>,
  ) {
    this.#engine = engine;
    this.#context = context;
    this.#drivers = drivers;
  }

  settingsOf(target: string): BackupSettings {
    const { directories, fleet } = this.#context;
    return backupSettings(directories, target, fleet.last.fleet.bindings.get(target)?.binding);
  }

  /** The plan of the release that served last; `null` if none did, or the service has left with its data. */
  async servedPlan(target: string): Promise<Plan | null> {
    const { store } = this.#context;
    const record = await readRecord(store, 'target', target);
    const last = record === null || record.down?.left === true ? null : lastServed(record);
    return last === null ? null : readServicePlan(store, last.plan);
  }

  async take(
    order: BackupOrder,
    signal: AbortSignal,
    settings = this.settingsOf(order.target),
  ): Promise<Outcome<BackupFile>> {
    const { target, kind, by, to } = order;
    const { clock, ids } = this.#context.machine;
    const plan = await this.#planOf(target, signal);
    if (!plan.ok) return plan;
    const { fleet, source, state, launch } = plan.value;
    const gone = await this.#engine?.whyStateGone(target, state);
    if (gone) return refused(gone);
    const takenAt = new Date(clock.wallMs()).toISOString();
    const about = { fleet, target, kind, takenAt, actor: by.actor, reason: by.reason ?? null, revision: source.commit };
    const isFile = to !== undefined && !to.endsWith('/') && (await stat(to).catch(() => null))?.isDirectory() !== true;
    const file = isFile ? to : join(to ?? (await backupDirectory(settings)), fileNameOf(about));
    // It would pass for a good backup of the old schema, and in time displace those that are.
    // Nothing is awaited between this reading and the backup's turn, so a migration that begins later waits for it.
    const record = await readRecord(this.#context.store, 'target', target);
    const cut = record?.cut;
    if (cut?.whole === false) {
      const reason = `The state of ${target} may be half migrated; ${cut.backup} holds it as it was before.`;
      return refused(refusal('backup-failed', reason, { remedy: `idunn status ${target} shows the migration.` }));
    }
    const isLive = record !== null && onDuty(record) !== null;
    const request = { id: ids.fresh('backup'), state, launch, file, about, isLive };
    const taken = await this.#drivers.backup.take(request, signal);
    if (!taken.ok) return taken;
    const went = await this.#engine?.whyStateGone(target, state);
    if (went) return unlink(file).then(() => refused(went));
    const { bytes, manifest } = taken.value;
    // Nobody reads the answer to a scheduled backup.
    const findings = kind === 'scheduled' ? [...manifest.flaws, ...(manifest.warnings ?? [])] : [];
    if (findings.length > 0) this.#context.log.warn({ part: 'backups', target, findings }, `${file} has notes`);
    await this.record(by, 'backup.taken', target, { file, bytes, digest: manifest.digest });
    return taken;
  }

  async check(target: string, file: string, signal: AbortSignal): Promise<Outcome<BackupFile>> {
    const plan = await this.#planOf(target, signal);
    if (!plan.ok) return plan;
    const id = this.#context.machine.ids.fresh('check');
    return this.#drivers.backup.check({ id, file, state: plan.value.state }, signal);
  }

  async list(target: string, { directory }: Pick<BackupSettings, 'directory'>): Promise<Outcome<BackupListing>> {
    return listBackups(directory, target).then(ok, (error: unknown) =>
      refused(refusal('backup-unreadable', `${directory} cannot be read: ${String(error)}.`)),
    );
  }

  /**
   * This fleet's scheduled backups of a target, newest first. Several fleets may share a directory, and a
   * file that somebody has renamed or copied is theirs.
   */
  async scheduled(target: string, settings: BackupSettings, kind = 'scheduled'): Promise<readonly BackupFile[]> {
    const isOurs = ({ file, manifest }: BackupFile): boolean =>
      basename(file) === fileNameOf(manifest) &&
      manifest.kind === kind &&
      manifest.fleet === this.#context.fleet.last.fleet.id &&
      manifest.target === target;
    const listed = await this.list(target, settings);
    return listed.ok ? listed.value.backups.filter(isOurs) : [];
  }

  /**
   * Deletes the oldest scheduled backups. `newest` stays, whatever times the others claim, and so do `kept`. So does
   * the last one without a finding in a database: a ruined file can look like an encrypted one.
   */
  async prune(
    target: string,
    settings: BackupSettings,
    newest: string,
    kind = 'scheduled',
    kept: readonly string[] = [],
  ): Promise<void> {
    const all = await this.scheduled(target, settings, kind);
    const sound = all.filter(({ manifest }) => hasSoundDatabases(manifest)).map(({ file }) => file);
    const lastSound = sound.includes(newest) ? newest : sound[0];
    const older = all.filter(({ file }) => file !== newest && !kept.includes(file));
    for (const { file } of older.slice(settings.keep - 1)) {
      if (file === lastSound) continue;
      await unlink(file);
      await this.record(IDUNN, 'backup.deleted', target, { file });
    }
  }

  /** A deployment has taken a backup. Those before a change of the schema stay for ever. */
  async note({ file, bytes, manifest: { target, digest, kind } }: BackupFile): Promise<void> {
    await this.record(IDUNN, 'backup.taken', target, { file, bytes, digest });
    if (kind !== 'deployment') return;
    // After a failure, each further attempt backs up a half-migrated state. Only the cut's backup is the way back.
    const cut = (await readRecord(this.#context.store, 'target', target))?.cut;
    await this.prune(target, this.settingsOf(target), file, kind, cut?.backup ? [cut.backup] : []);
  }

  /** A target that never served here has the state that its next deployment would have. */
  async #planOf(target: string, signal: AbortSignal): Promise<Outcome<StatefulPlan>> {
    const served = await this.servedPlan(target);
    const planned = served === null ? await this.#drivers.release.plan({ target }, signal) : ok({ plan: served });
    if (!planned.ok) return planned;
    const { plan } = planned.value;
    const elsewhere = whyMachineRefuses(this.#context, plan, 'backup');
    if (elsewhere !== null) return refused(elsewhere);
    const { state } = plan;
    return state === null
      ? refused(refusal('nothing-to-back-up', `${target} keeps no state.`))
      : ok({ ...plan, state });
  }

  async record(by: Requester, kind: string, subject: string, body: { readonly [name: string]: Json }): Promise<void> {
    const { store, machine } = this.#context;
    await store.commit({
      mutations: [],
      history: [askedEntry(by, { kind, subject, atMs: machine.clock.wallMs(), body })],
    });
  }
}
