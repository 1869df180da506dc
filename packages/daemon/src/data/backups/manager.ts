import {
  askedEntry,
  backupVersionOf,
  type EngineApi,
  lastServed,
  type MigrationBackup,
  type MigrationGrant,
  onDuty,
  type Requester,
  sleepingArrivalOf,
} from '@idunn/authority';
import { type Plan, type StateContract, traitsOf } from '@idunn/config';
import type { CopyReader, HostBackupRequest, HostBackups, LocatedBackups } from '@idunn/host';
import { type Digest, type Json, type Outcome, ok, refusal, refused } from '@idunn/kernel';
import { MARKS } from '@idunn/kernel/messages';
import { type BackupFile, hasOwnName, isUploadedBackup, otherDatabases, snapshotNote } from '@idunn/stores';
import type { DaemonContext } from '../../core/context.ts';
import type { Drivers } from '../../core/drivers.ts';
import { backupOfServer, onlyDataIn, snapshotParts } from '../../core/fleet/apps.ts';
import { readDataRecords, readRecord, readServicePlan } from '../../core/records.ts';
import { asRefused, notAttached, whyMachineRefuses } from '../../hosts/machines/refusals.ts';
import { isOffsite } from '../offsite/settings.ts';
import { gapsOf, unacceptedFlaws } from './gaps.ts';
import { generatedSecretsOf } from './generated-secrets.ts';
import type { BackupOrder, Occasion, TakenBackup } from './order.ts';
import { liveBuild, projectBuild } from './project-build.ts';
import { type EndedTransaction, harmlessSince, outdatedBackups } from './retention.ts';
import { type BackupSettings, backupSettings, sharingFor } from './settings.ts';
import { whyUnfitToCopy } from './unfit-data.ts';
import { whyOnlyWithApp } from './with-parts.ts';

export const IDUNN: Requester = { actor: 'idunn', tenant: 'local' };

/** How many history entries `recordOnce` searches. The target is locked during a deployment, so few are added. */
const RECENT_ENTRIES = 100;

type StatefulPlan = Plan & { readonly state: StateContract };

/** Decides which backups are taken and deleted, and records that in the history. The target's host does the work. */
export class BackupKeeper {
  readonly #context: DaemonContext;
  readonly #drivers: Pick<Drivers, 'hosts' | 'release'>;
  readonly #engine: Pick<EngineApi, 'whyStateGone'> | undefined;

  /** `take` needs the engine, to refuse a state that is gone. */
  constructor(
    context: DaemonContext,
    drivers: Pick<Drivers, 'hosts' | 'release'>,
    engine?: Pick<EngineApi, 'whyStateGone'>,
  ) {
    this.#engine = engine;
    this.#context = context;
    this.#drivers = drivers;
  }

  settingsOf(target: string): BackupSettings {
    return backupSettings(target, this.#context.fleet.last.fleet.bindings.get(target)?.binding);
  }

  /**
   * The plan of the release that served last; `null` if none did, or the service has left with its data. A service
   * that has arrived asleep has none either, or its first scheduled backup here would wake it.
   */
  async servedPlan(target: string): Promise<Plan | null> {
    const { store } = this.#context;
    const record = await readRecord(store, 'target', target);
    const last = record === null || record.down?.left === true || sleepingArrivalOf(record) ? null : lastServed(record);
    return last === null ? null : readServicePlan(store, last.plan);
  }

  /** The retained release that a Compose project's data belongs to. Its backups name that release's images. */
  async projectRelease(plan: Plan): Promise<Digest | undefined> {
    return (await projectBuild(this.#context.store, plan))?.release;
  }

  /** Whether the machine has an agent that is not connected now. */
  isSilent(machine: string): boolean {
    const hasAgent = this.#context.machines.entry(machine) !== null;
    return hasAgent && this.#drivers.hosts.on(machine).link?.standing().kind === 'silent';
  }

  /**
   * Takes snapshots of an app's queue servers, and then backs up the app. A job that ends between the two copies thus
   * runs again after a restore; in the other order, neither copy would have it. The app is backed up even if a snapshot
   * fails.
   */
  async take(
    order: BackupOrder,
    signal: AbortSignal,
    settings = this.settingsOf(order.target),
  ): Promise<Outcome<TakenBackup>> {
    const { fleet } = this.#context.fleet.last;
    const takenAt = new Date(this.#context.machine.clock.wallMs()).toISOString();
    const dataHolder = onlyDataIn(fleet, order.target);
    if (dataHolder !== null) return this.take({ ...order, target: dataHolder }, signal);

    const snapshots = new Map<string, Outcome<BackupFile>>();
    for (const target of snapshotParts(fleet, order.target)) {
      const part = { target, kind: order.kind, by: order.by };
      const taking = this.#take(part, signal, this.settingsOf(target), { takenAt, isWithApp: true });
      snapshots.set(target, await taking.catch(asRefused));
    }

    const notes = [...snapshots].map(([target, snapshot]) => snapshotNote(target, snapshot));
    const occasion = { takenAt, ...(notes.length > 0 && { snapshots: notes }) };
    const taken = await this.#take(order, signal, settings, occasion).catch(asRefused);
    const missed = [...snapshots].flatMap(([target, snapshot]) => (snapshot.ok ? [] : snapshotNote(target, snapshot)));
    if (taken.ok && order.kind === 'scheduled') {
      const { manifest } = taken.value;
      const flaws = unacceptedFlaws(manifest.flaws, fleet.bindings.get(order.target)?.binding.accept);
      missed.push(...gapsOf({ ...manifest, flaws }, isOffsite(fleet, order.target)));
    }
    if (taken.ok) return missed.length === 0 ? taken : ok({ ...taken.value, missed });

    // An app that has no data directory yet may still have data in its Redis.
    const firstSnapshot = [...snapshots.values()].find((snapshot) => snapshot.ok);
    if (firstSnapshot && taken.refusal.code === 'nothing-to-back-up') {
      if (order.to === undefined) return ok({ ...firstSnapshot.value, missed });
      const { target } = firstSnapshot.value.manifest;
      return this.#take({ ...order, target }, signal, this.settingsOf(target), { takenAt, isWithApp: true });
    }
    // Delete the snapshots of the failed backup, or each retry would leave more of them.
    for (const [target, snapshot] of snapshots)
      if (snapshot.ok) await this.#delete(target, snapshot.value.file).catch(asRefused);
    return taken;
  }

  /**
   * Returns the newest backup if it was taken under `version`, a commit with its images. Otherwise, or if `version` is
   * `null`, takes a new one. No schedule prunes such backups, so the new one replaces those taken for earlier copies.
   */
  async forPreview(
    { target, version, by }: Readonly<{ target: string; version: string | null; by: Requester }>,
    signal: AbortSignal,
    onTake: () => void,
  ): Promise<Outcome<BackupFile>> {
    const [settings, { fleet }] = [this.settingsOf(target), this.#context];
    const listed = await this.listTaken(target, settings);
    if (!listed.ok) return listed;
    // Skip the backups of data that a restore has replaced, because that data may be broken.
    const usable = listed.value.backups.filter(
      ({ manifest }) => manifest.fleet === fleet.last.fleet.id && manifest.kind !== 'replaced',
    );
    // Do not reuse a project's deployment snapshot: it has the data from before that deployment, or none for the first.
    const predatesDeployment = usable[0]?.manifest.project !== undefined && usable[0].manifest.kind === 'deployment';
    if (usable[0] && usable[0].manifest.revision === version && !predatesDeployment) return ok(usable[0]);

    onTake();
    const order = { target, kind: 'manual', by: { ...by, reason: MARKS.forPreviews } } as const;
    const earlier = [...usable, ...(await this.snapshotsOf(target))];
    // This becomes the newest backup, so it needs its snapshots too.
    const taken = await this.take(order, signal, settings);
    if (taken.ok && taken.value.manifest.target !== target)
      return refused(refusal('nothing-to-back-up', `${target} has no data yet.`));
    for (const old of taken.ok ? earlier : [])
      if (old.manifest.reason === MARKS.forPreviews && hasOwnName(old))
        await this.#delete(old.manifest.target, old.file);
    return taken;
  }

  /** Backs up one stopped service, without its parts. A repeat with the same time returns the same file. */
  async takeOnce(order: BackupOrder, occasion: Occasion, signal: AbortSignal): Promise<Outcome<BackupFile>> {
    const settings = this.settingsOf(order.target);
    const find = async (): Promise<BackupFile | undefined> =>
      (await this.scheduled(order.target, settings, order.kind)).find(
        (backup) => backup.manifest.takenAt === occasion.takenAt,
      );
    // The host refuses to overwrite a file, which an agent may still be writing for a daemon that died. So try first,
    // and look for an earlier file only after a refusal.
    const taken = await this.#take(order, signal, settings, occasion);
    const earlier = taken.ok ? undefined : await find();
    return earlier === undefined ? taken : ok(earlier);
  }

  /** The backups of the servers that are taken with those of this app. */
  async snapshotsOf(app: string): Promise<readonly BackupFile[]> {
    const parts = snapshotParts(this.#context.fleet.last.fleet, app);
    const lists = await Promise.all(parts.map((part) => this.list(part, this.settingsOf(part))));
    return lists.flatMap((listed) => (listed.ok ? listed.value.backups : []));
  }

  /** Lets `use` read a consistent copy of one service of this machine. It leaves no file and no history. */
  async withCopy<T>(target: string, occasion: Occasion, signal: AbortSignal, use: CopyReader<T>): Promise<Outcome<T>> {
    const live = await liveBuild(this.#context.store, target);
    const order = { target, kind: 'scheduled', by: IDUNN } as const;
    return this.request(order, signal, this.settingsOf(target), occasion, async (request, backups) => {
      const { withCopy, backups: own } = this.#drivers.hosts.local;
      if (withCopy === undefined || backups !== own)
        return refused(refusal('backup-failed', `The data of ${target} is not on this machine yet.`));
      return withCopy({ ...request, live }, signal, async (...copy) => {
        const goneMeanwhile = await this.#engine?.whyStateGone(target, request.state);
        return goneMeanwhile ? refused(goneMeanwhile) : use(...copy);
      });
    });
  }

  #take(order: BackupOrder, signal: AbortSignal, settings: BackupSettings, occasion: Occasion) {
    const { target, kind, by } = order;
    return this.request<BackupFile>(order, signal, settings, occasion, async (request, backups) => {
      const mayShare = traitsOf(request.state).hasPlainCopy && order.to === undefined;
      const sharing = mayShare ? sharingFor(this.#context.fleet.last.fleet, target, kind === 'scheduled') : null;
      const tried = await backups.take({ ...request, ...sharing }, signal);
      const isTooOld = sharing !== null && !tried.ok && tried.refusal.code === 'agent-too-old';
      const taken = isTooOld ? await backups.take(request, signal) : tried;
      if (!taken.ok) return taken;
      const { file, bytes, manifest } = taken.value;
      const goneMeanwhile = await this.#engine?.whyStateGone(target, request.state);
      if (goneMeanwhile) return backups.remove(target, file).then(() => refused(goneMeanwhile));
      // A scheduled backup has no caller who would see its warnings.
      const findings = kind === 'scheduled' ? [...manifest.flaws, ...(manifest.warnings ?? [])] : [];
      if (findings.length > 0) this.#context.log.warn({ part: 'backups', target, findings }, `${file} has notes`);
      await this.record(by, 'backup.taken', target, { file, bytes, digest: manifest.digest });
      return taken;
    });
  }

  /** Checks that a state may be copied now, and gives `work` the request for its host. */
  async request<T>(
    { target, kind, by, to }: BackupOrder,
    signal: AbortSignal,
    { location }: BackupSettings,
    { takenAt, isWithApp, ...snapshots }: Occasion,
    work: (request: HostBackupRequest, backups: HostBackups) => Promise<Outcome<T>>,
  ): Promise<Outcome<T>> {
    const { ids } = this.#context.machine;
    const plan = await this.planOf(target, signal);
    if (!plan.ok) return plan;
    const { fleet, machine, source, state, launch, route } = plan.value;
    const backups = this.#backupsOn(machine, target);
    if (!backups.ok) return backups;
    const gone = await this.#engine?.whyStateGone(target, state);
    if (gone) return refused(gone);

    const build = await projectBuild(this.#context.store, plan.value);
    const keys = await generatedSecretsOf(this.#context, target, backups.value);
    // Nothing is awaited between this read and the call of the host, so a later migration waits for the copy.
    const records = await readDataRecords(this.#context.store, target);
    const record = records?.target ?? null;
    const unfit = whyUnfitToCopy(target, records);
    if (unfit !== null) return refused(unfit);

    const version = { revision: source.commit, ...(records && backupVersionOf(records)) };
    const about = { fleet, target, kind, takenAt, actor: by.actor, reason: by.reason ?? null, ...version, ...keys };
    const isLive = record !== null && onDuty(record) !== null;
    const currentFleet = this.#context.fleet.last.fleet;
    const whyNot = isLive && !isWithApp ? whyOnlyWithApp(currentFleet, target) : null;
    if (whyNot !== null) return refused(whyNot);
    const needsServerSnapshot = isLive && backupOfServer(currentFleet.bindings.get(target)?.binding) === 'snapshot';
    const server = needsServerSnapshot && route !== null && { snapshotFrom: route.listen };
    const request = { id: ids.fresh('backup'), ...location, state, launch, about, isLive, ...server, ...snapshots };
    return work({ ...request, ...(to !== undefined && { to }), ...build }, backups.value);
  }

  async check(target: string, file: string, signal: AbortSignal): Promise<Outcome<BackupFile>> {
    const plan = await this.planOf(target, signal);
    if (!plan.ok) return plan;
    const backups = this.#backupsOn(plan.value.machine, target);
    const request = { id: this.#context.machine.ids.fresh('check'), file, state: plan.value.state };
    return backups.ok ? backups.value.check(target, request, signal).catch(asRefused) : backups;
  }

  /** Reads a backup's manifest from the listing. Only a file that lies elsewhere is unpacked for it. */
  async find(target: string, file: string, signal: AbortSignal): Promise<Outcome<BackupFile>> {
    const listed = await this.list(target, this.settingsOf(target));
    const found = listed.ok ? listed.value.backups.find((backup) => backup.file === file) : undefined;
    return found === undefined ? this.check(target, file, signal) : ok(found);
  }

  /** Leaves out the uploads. They may hold another server's data, so Idunn never chooses one by itself. */
  async listTaken(target: string, settings: BackupSettings): Promise<Outcome<LocatedBackups>> {
    const listed = await this.list(target, settings);
    if (!listed.ok) return listed;
    return ok({ ...listed.value, backups: listed.value.backups.filter(({ file }) => !isUploadedBackup(file)) });
  }

  async list(target: string, { location }: BackupSettings): Promise<Outcome<LocatedBackups>> {
    const backups = await this.backupsOf(target);
    return backups.ok ? backups.value.list(location).catch(asRefused) : backups;
  }

  /**
   * This fleet's scheduled backups of a target, newest first. Several fleets may share a directory, and a file that an
   * operator has renamed or copied is left out.
   */
  async scheduled(target: string, settings: BackupSettings, kind = 'scheduled'): Promise<readonly BackupFile[]> {
    const isOurs = ({ file, manifest }: BackupFile): boolean =>
      hasOwnName({ file, manifest }) &&
      manifest.kind === kind &&
      manifest.fleet === this.#context.fleet.last.fleet.id &&
      manifest.target === target;
    const listed = await this.list(target, settings);
    return listed.ok ? listed.value.backups.filter(isOurs) : [];
  }

  /** Deletes the oldest scheduled backups, except `newest` and `kept`. */
  async prune(
    target: string,
    settings: BackupSettings,
    newest: string,
    kind = 'scheduled',
    kept: readonly string[] = [],
  ): Promise<void> {
    const all = await this.scheduled(target, settings, kind);
    for (const file of outdatedBackups(all, settings.keep, newest, kept)) await this.#delete(target, file);
  }

  /**
   * Deletes the scheduled snapshots that are older than every scheduled backup of their app. If the app has no such
   * backup, the newest `keep` snapshots stay.
   */
  async pruneSnapshots(app: string, settings: BackupSettings): Promise<void> {
    for (const part of snapshotParts(this.#context.fleet.last.fleet, app)) {
      const snapshots = await this.scheduled(part, this.settingsOf(part));
      const oldest =
        ((await this.scheduled(app, settings)).at(-1) ?? snapshots[settings.keep - 1])?.manifest.takenAt ?? '';
      for (const { file, manifest } of snapshots) {
        if (manifest.takenAt < oldest) await this.#delete(part, file);
      }
    }
  }

  async #delete(target: string, file: string): Promise<void> {
    const backups = await this.backupsOf(target);
    if (!backups.ok) return;
    await backups.value.remove(target, file);
    await this.record(IDUNN, 'backup.deleted', target, { file });
  }

  /** Records a deployment's backup once. After a crash the engine asks again, and the host returns the same file. */
  async recordOnce(target: string, taken: Omit<MigrationBackup, 'undo'>): Promise<void> {
    const recent = await this.#context.store.history({ subject: target, newestFirst: true, limit: RECENT_ENTRIES });
    if (recent.some(({ kind, body }) => kind === 'backup.taken' && Object(body).file === taken.file)) return;
    await this.record(IDUNN, 'backup.taken', target, { ...taken });
  }

  /** Deletes the oldest backups of deployments. Those before a change of the schema stay for ever. */
  async pruneAfter({ plan: { target }, keepsSchema }: MigrationGrant, taken: MigrationBackup): Promise<void> {
    if (keepsSchema) await this.#pruneDeployments(target, taken.file);
  }

  /** Backs up a service that still runs, because the commit will change its schema at its start. */
  async takeBefore(target: string, commit: string, signal: AbortSignal): Promise<Outcome<BackupFile>> {
    const by = { ...IDUNN, reason: `before commit ${commit.slice(0, 12)}` };
    const occasion = {
      takenAt: new Date(this.#context.machine.clock.wallMs()).toISOString(),
      isWithApp: true,
    } as const;
    const order = { target, kind: 'deployment', by } as const;
    // It prunes nothing, or refused attempts would evict the backup from before an earlier change (`deleteUnused`).
    return this.#take(order, signal, this.settingsOf(target), occasion).catch(asRefused);
  }

  /** Deletes what `takeBefore` took for a transaction that has ended before its version could reach the data. */
  async deleteUnused(target: string, transaction: EndedTransaction, endedAt: string): Promise<void> {
    const since = harmlessSince(transaction);
    if (since === null) return;
    for (const { file, manifest } of await this.scheduled(target, this.settingsOf(target), 'deployment'))
      if (manifest.takenAt >= since && manifest.takenAt <= endedAt) await this.#delete(target, file);
  }

  async #pruneDeployments(target: string, newest: string): Promise<void> {
    // After a failed migration, each retry backs up a half-migrated state. Only the backup in `cut` can undo it.
    // The one in `beforeBreak` is the way back across the last breaking change.
    const record = await readRecord(this.#context.store, 'target', target);
    const kept = [record?.cut, record?.beforeBreak].flatMap((change) => change?.backup ?? []);
    await this.prune(target, this.settingsOf(target), newest, 'deployment', kept);
  }

  /** The backups are on the machine that served the target last, or else on that of its binding. */
  async backupsOf(target: string): Promise<Outcome<HostBackups>> {
    const bound = this.#context.fleet.last.fleet.bindings.get(target)?.binding.node;
    return this.#backupsOn((await this.servedPlan(target))?.machine ?? bound ?? this.#context.machine.name, target);
  }

  #backupsOn(machine: string, target: string): Outcome<HostBackups> {
    const { backups } = this.#drivers.hosts.on(machine);
    const why = whyMachineRefuses(this.#context, { target, machine }, 'backup');
    return why === null && backups !== undefined ? ok(backups) : refused(why ?? notAttached(machine));
  }

  /** A target that never served here has the state that its next deployment would have. */
  async planOf(target: string, signal: AbortSignal): Promise<Outcome<StatefulPlan>> {
    const served = await this.servedPlan(target);
    const planned = served === null ? await this.#drivers.release.plan({ target }, signal) : ok({ plan: served });
    if (!planned.ok) return planned;
    const { plan } = planned.value;
    const { state } = plan;
    if (state !== null) return ok({ ...plan, state });
    const notes = (await otherDatabases(plan.launch)).map((note) => ` ${note}.`);
    return refused(refusal('nothing-to-back-up', `${target} keeps no state.${notes.join('')}`));
  }

  async record(by: Requester, kind: string, subject: string, body: { readonly [name: string]: Json }): Promise<void> {
    const { store, machine } = this.#context;
    await store.commit({
      mutations: [],
      history: [askedEntry(by, { kind, subject, atMs: machine.clock.wallMs(), body })],
    });
  }
}
