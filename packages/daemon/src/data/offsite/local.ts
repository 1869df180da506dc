// The backups on the fleet's machines that belong in the bucket.
import { mkdir, rm } from 'node:fs/promises';
import { basename, join } from 'node:path';
import { WHOLE_FLEET } from '@idunn/authority';
import type { GitSource } from '@idunn/drivers';
import type { HostBackups } from '@idunn/host';
import { type Outcome, ok, type Refusal } from '@idunn/kernel';
import { type BackupFile, fileNameOf } from '@idunn/stores';
import type { DaemonContext } from '../../core/context.ts';
import { builtLast } from '../../deploy/verify/dossier.ts';
import { asRefused } from '../../hosts/machines/refusals.ts';
import { backUpFleet, stampOfFleet } from '../backups/fleet-backup.ts';
import { type BackupKeeper, IDUNN } from '../backups/manager.ts';
import { sortedNamesIn } from '../records-tool/context.ts';
import { fleetSubject } from './layout.ts';
import { bundleOf, isCopiedByRestic, isCovered, localOrigin, sourcesIn } from './settings.ts';

export interface LocalBackup {
  readonly file: string;
  readonly bytes: number;
  readonly name: string;
  readonly subject: string;
  readonly takenAt: string;
  /** Streams the file from its machine. */
  readonly read: () => AsyncGenerator<Uint8Array>;
}

export const localBackup = ({
  file,
  bytes,
  manifest: { target, fleet, takenAt },
}: BackupFile): Omit<LocalBackup, 'read'> => ({
  file,
  bytes,
  name: basename(file),
  subject: target === WHOLE_FLEET ? fleetSubject(fleet) : target,
  takenAt,
});

export class LocalBackups {
  readonly #context: DaemonContext;
  readonly #keeper: BackupKeeper;
  readonly #source: Pick<GitSource, 'bundle'>;
  readonly #backups: HostBackups;
  /** The stamp from just before the last whole backup of the fleet. */
  #takenStamp: string | null = null;

  constructor(context: DaemonContext, keeper: BackupKeeper, source: Pick<GitSource, 'bundle'>, backups: HostBackups) {
    this.#backups = backups;
    this.#context = context;
    this.#keeper = keeper;
    this.#source = source;
  }

  /** Scheduled and manual backups. A directory that cannot be read keeps no other from being uploaded. */
  async list(): Promise<{ readonly backups: readonly LocalBackup[]; readonly faults: readonly Refusal[] }> {
    const { fleet, targets } = this.#context.fleet.last;
    const [backups, faults]: [LocalBackup[], Refusal[]] = [[], []];
    const uploaded = targets.filter((target) => isCovered(fleet, target) && !isCopiedByRestic(fleet, target));
    for (const subject of [fleetSubject(fleet.id), ...uploaded]) {
      const listed = await this.#listOf(subject, targets.includes(subject)).catch(asRefused);
      if (listed.ok) backups.push(...listed.value);
      else faults.push(listed.refusal);
    }
    return { backups, faults };
  }

  /**
   * Whether any service has served here. A machine on which nothing has served must not upload a backup that would look
   * like the fleet's newest.
   */
  async hasServed(): Promise<boolean> {
    for (const target of this.#context.fleet.last.targets) {
      if ((await builtLast(this.#context.store, target)) !== null) return true;
    }
    return false;
  }

  /** Backs up the fleet itself. If an origin's commits are unavailable, it continues and reports that in `lacks`. */
  async takeFleet(signal: AbortSignal): Promise<Outcome<{ readonly lacks: Refusal | null }>> {
    const { fleet, machine } = this.#context;
    const stamp = await this.#stamp();
    const bundled = await this.#bundleOrigins(signal);
    const site = { ...machine, directory: fleet.directory, signal };
    const taken = await backUpFleet(site, { to: null, reason: null }, 'scheduled');
    if (!taken.ok) return taken;
    this.#takenStamp = bundled.ok ? stamp : null;
    const { file, bytes, digest } = taken.value;
    await this.#record('backup.taken', { file, bytes, digest });
    return ok({ lacks: bundled.ok ? null : bundled.refusal });
  }

  /** Whether no setting, secret or record has changed since this daemon's last backup of the fleet. */
  async isFleetUnchanged(): Promise<boolean> {
    return this.#takenStamp !== null && this.#takenStamp === (await this.#stamp());
  }

  /** Each backup writes the bundles anew. A commit in them counts only once it has served, which changes a record. */
  #stamp(): Promise<string | null> {
    const { fleet, directories } = this.#context;
    return stampOfFleet(fleet.last.fleet, sourcesIn(directories.state)).catch(() => null);
  }

  /** Deletes scheduled backups of the fleet. */
  async remove(backups: readonly LocalBackup[]): Promise<void> {
    for (const { file } of backups.filter(({ name }) => name.endsWith('_scheduled.tar.gz'))) {
      await rm(file, { force: true });
      await this.#record('backup.deleted', { file });
    }
  }

  /** restic's hourly backups stay out of the history, which they would flood. */
  async #record(kind: string, body: Parameters<BackupKeeper['record']>[3]): Promise<void> {
    if (this.#context.fleet.last.fleet.offsite?.format !== 'restic')
      await this.#keeper.record(IDUNN, kind, WHOLE_FLEET, body);
  }

  async #listOf(subject: string, isTarget: boolean): Promise<Outcome<LocalBackup[]>> {
    const host = isTarget ? await this.#keeper.backupsOf(subject) : ok(this.#backups);
    if (!host.ok) return host;
    const ofFleet = { target: subject, backupRoot: this.#directory };
    const listed = await host.value.list(isTarget ? this.#keeper.settingsOf(subject).location : ofFleet);
    if (!listed.ok) return listed;
    const isOurs = ({ file, manifest }: BackupFile): boolean =>
      manifest.fleet === this.#context.fleet.last.fleet.id &&
      manifest.target === (isTarget ? subject : WHOLE_FLEET) &&
      ['scheduled', 'manual'].includes(manifest.kind) &&
      basename(file) === fileNameOf({ ...manifest, target: subject });
    const ours = listed.value.backups.filter(isOurs);
    return ok(ours.map((one) => ({ ...localBackup(one), read: () => host.value.read(one.manifest.target, one.file) })));
  }

  get #directory(): string {
    return join(this.#context.directories.state, 'backups');
  }

  async #bundleOrigins(signal: AbortSignal): Promise<Outcome<unknown>> {
    const { directories, store } = this.#context;
    const { fleet, targets } = this.#context.fleet.last;
    const sources = sourcesIn(directories.state);
    await mkdir(sources, { recursive: true, mode: 0o700 });
    const wanted = new Set<string>();
    let outcome: Outcome<unknown> = ok(null);
    for (const target of targets) {
      const binding = fleet.bindings.get(target)?.binding;
      if (binding !== undefined && (localOrigin(binding) === null || binding.preview_of)) continue;
      const file = bundleOf(directories.state, target);
      wanted.add(basename(file));
      const served = await builtLast(store, target);
      // The Git cache holds only commits fetched from the origin. Pushed commits are in the backup anyway.
      if (served?.plan.source.origin.startsWith('/') !== true) continue;
      const bundled = await this.#source.bundle(target, file, signal);
      if (!bundled.ok) outcome = bundled;
    }
    for (const name of await sortedNamesIn(sources)) if (!wanted.has(name)) await rm(join(sources, name));
    return outcome;
  }
}
