import type { IncidentCode } from '@idunn/authority';
import type { StoredBackup } from '@idunn/client';
import { nextTime, type OffsiteSettings } from '@idunn/config';
import { type Clock, type Outcome, ok, type Refusal, RoundLoop, refusal, refused, type Timers } from '@idunn/kernel';
import type { Folders } from './folders.ts';
import { backupsFor, isOfFleet, isSound, newestFirst, secondMachine, upTo } from './layout.ts';
import type { LocalBackup, LocalBackups } from './local.ts';
import type { StoredMarker } from './markers.ts';
import type { CopiedServices, CopyRound } from './restic/copies.ts';
import { causeOfPruning, type PruneCause } from './restic/schedule.ts';
import type { UploadRound } from './round.ts';
import { NOT_CONFIGURED } from './settings.ts';

const LOOK_AGAIN_MS = 60_000;
/** The wait after a failure doubles from the first to the longest. */
export const RETRY_MS = { first: 10_000, longest: 300_000 };
export const OVERDUE_MS = 6 * 3_600_000;
/** A deployment triggers a fleet backup at most this often. */
export const AFTER_DEPLOYMENT_MS = 900_000;
/** Beside restic's copies of services, an unchanged fleet is backed up only this often. */
const UNCHANGED_FLEET_MS = 24 * 3_600_000;
/** The limit on a target's backups that await upload. More would fill the disk while the bucket is unreachable. */
export const WAITING_LIMIT = 3;
/** Pruning lists the whole repository and rewrites parts of it, so it is done only this often. */
export const PRUNE_EVERY_MS = 24 * 3_600_000;
/** While uploads fail, the destination may be full. Pruning is then tried this often. */
export const PRUNE_AFTER_FAILURE_MS = 3_600_000;
const CODES: ReadonlySet<IncidentCode> = new Set([
  'offsite-damaged',
  'offsite-failed',
  'offsite-overdue',
  'offsite-second-machine',
]);

export interface UploaderDeps {
  readonly settings: () => OffsiteSettings | undefined;
  readonly local: Pick<LocalBackups, 'list' | 'hasServed' | 'takeFleet' | 'isFleetUnchanged' | 'remove'>;
  /** Chooses the folders in the bucket, which the fleet's backup must name. */
  readonly prepare: () => Promise<Folders>;
  readonly upload: (
    settings: OffsiteSettings,
    round: Pick<UploadRound, 'local' | 'nowMs' | 'saw' | 'signal'>,
  ) => Promise<Outcome<unknown>>;
  /** The further work for the format restic. */
  readonly restic?: {
    readonly copy: (settings: OffsiteSettings, round: CopyRound) => Promise<CopiedServices>;
    readonly prune: (settings: OffsiteSettings, cause: PruneCause, signal: AbortSignal) => Promise<Outcome<unknown>>;
  };
  /** Called after each listing, with the backups that a restore of this machine would choose from. */
  readonly listed?: (backups: readonly StoredBackup[]) => void;
  /** Called when the fleet is not backed up, because it still equals the backup `name`. */
  readonly fleetUnchanged?: (found: { readonly name: string; readonly at: string }) => void;
  /** The marker of the last drill: a restore of the whole fleet elsewhere, during which this machine kept serving. */
  readonly lastDrill?: () => StoredMarker | undefined;
  /** Whether an earlier daemon has left `offsite-failed` open. */
  readonly hasOpenIncident?: () => boolean;
  readonly report: (causes: ReadonlyMap<IncidentCode, string>, unsure?: ReadonlySet<IncidentCode>) => void;
  readonly clock: Pick<Clock, 'wallMs'>;
  readonly timers: Timers;
  readonly log: (text: string) => void;
}

/** Another machine counts as stopped once it has missed a scheduled backup. */
const mayStillRun = ({ schedule }: OffsiteSettings, seenMs: number, nowMs: number): boolean =>
  nowMs < (nextTime(schedule, seenMs) ?? 0) + OVERDUE_MS;

/** Whether a backup failed because the fleet's files changed during the copy. That usually passes by itself. */
const isBusy = ({ detail }: Refusal): boolean => typeof detail === 'object' && detail !== null && 'isBusy' in detail;

/** Decides when the fleet is backed up and when backups are uploaded, and reports failures. */
export class OffsiteUploader {
  readonly #deps: UploaderDeps;
  readonly #loop: RoundLoop;
  /** Resolves when all running and queued rounds of uploads have ended. */
  #working: Promise<unknown> | null = null;
  /** The settings in use, as JSON, to detect a change. */
  #followed: string | undefined;
  /** When the next round is due, by the wall clock. */
  #dueMs = 0;
  /** Initially true, because the previous daemon may have stopped just after a deployment. */
  #isDeployed = true;
  /** The last backup of the fleet failed, or the bucket may have lost a part of it. */
  #isFleetOwed = false;
  /** When the fleet was last found to equal its newest backup. */
  #fleetUnchangedMs = Number.NEGATIVE_INFINITY;
  /** Why the last backup of the fleet lacks commits. That is no reason to take it again before its time. */
  #lacks: Refusal | null = null;
  #secondMachine: string | null = null;
  #behindSinceMs: number | null = null;
  #failure: { readonly because: string; readonly waitMs: number; readonly isIncident: boolean } | null = null;
  /** The names in the bucket; `null` until it has answered. */
  #stored: ReadonlySet<string> | null = null;
  /** How many of this machine's backups the bucket listed as damaged. */
  #damaged = 0;
  #hasTried = false;
  #prunedMs = Number.NEGATIVE_INFINITY;
  #prunedAfterFailureMs = Number.NEGATIVE_INFINITY;

  constructor(deps: UploaderDeps) {
    this.#deps = deps;
    this.#loop = new RoundLoop(deps.timers, () => this.#startDueWork());
  }

  /** Applies changed settings and starts due work. Never waits, so a hung upload is still reported as overdue. */
  look(): void {
    void this.#loop.run();
  }

  #startDueWork(): number | null {
    const settings = this.#follow();
    if (settings === undefined) {
      this.#deps.report(new Map());
      return null;
    }
    if (this.#working === null && this.#dueMs <= this.#deps.clock.wallMs()) void this.run(false);
    return this.#report();
  }

  get stopped(): AbortSignal {
    return this.#loop.stopped;
  }

  get isWorking(): boolean {
    return this.#working !== null;
  }

  /** A backup was taken. The next `look` uploads it. */
  taken(): void {
    this.#dueMs = 0;
  }

  deployed(): void {
    this.#isDeployed = true;
    this.#dueMs = 0;
  }

  /** Queues a round of uploads. With `withFleet`, it backs up the fleet and what restic copies, even if not due. */
  run(withFleet: boolean): Promise<Outcome<unknown>> {
    const round = (this.#working ?? Promise.resolve())
      .then(() => this.#round(withFleet))
      .finally(() => {
        if (this.#working === round) this.#working = null;
        this.#loop.runIn(this.#report());
      });
    this.#working = round;
    return round;
  }

  /** Whether the bucket held a backup at the last round; `null` while that is unknown. */
  holds(name: string): boolean | null {
    return this.#follow() === undefined ? null : (this.#stored?.has(name) ?? null);
  }

  /** The backups of one target that must stay on this machine, because the bucket may not have them yet. */
  awaited<Backup extends Omit<LocalBackup, 'read'>>(backups: readonly Backup[]): readonly Backup[] {
    this.#follow();
    const newest = newestFirst(upTo(this.#deps.clock.wallMs(), backups)).slice(0, WAITING_LIMIT);
    return newest.filter(({ name }) => this.#stored?.has(name) !== true);
  }

  async stop(): Promise<void> {
    void this.#loop.stop();
    await this.#working;
  }

  #follow(): OffsiteSettings | undefined {
    const settings = this.#deps.settings();
    if (JSON.stringify(settings) === this.#followed) return settings;
    this.#followed = JSON.stringify(settings);
    this.#dueMs = 0;
    this.#stored = null;
    if (settings !== undefined) return settings;
    [this.#failure, this.#behindSinceMs, this.#lacks, this.#secondMachine] = [null, null, null, null];
    this.#damaged = 0;
    return settings;
  }

  async #round(withFleet: boolean): Promise<Outcome<unknown>> {
    const { clock, log } = this.#deps;
    const settings = this.#follow();
    if (settings === undefined) return NOT_CONFIGURED;

    this.#dueMs = Number.POSITIVE_INFINITY;
    this.#behindSinceMs ??= clock.wallMs();
    const faults = await this.#work(settings, withFleet).catch((fault: unknown) => [
      refusal('offsite-failed', String(fault)),
    ]);
    this.#hasTried = true;
    const fault = faults.find((candidate) => !isBusy(candidate)) ?? faults[0];
    if (fault === undefined) {
      [this.#failure, this.#behindSinceMs] = [null, null];
      return this.#lacks === null ? ok(null) : refused(this.#lacks);
    }

    const waitMs = this.#failure === null ? RETRY_MS.first : Math.min(this.#failure.waitMs * 2, RETRY_MS.longest);
    const remedy = isBusy(fault) ? 'Idunn tries again by itself.' : fault.remedy;
    const isIncident = !isBusy(fault) || waitMs === RETRY_MS.longest;
    this.#failure = { because: `${fault.reason} ${remedy}`, waitMs, isIncident };
    this.#dueMs = Math.min(this.#dueMs, clock.wallMs() + waitMs);
    if (!this.#loop.stopped.aborted) log(`the off-site backup failed: ${fault.reason}`);
    return refused({ ...fault, remedy });
  }

  /** The targets' backups are uploaded even if that of the fleet fails. */
  async #work(settings: OffsiteSettings, withFleet: boolean): Promise<readonly Refusal[]> {
    const { local, clock, prepare, upload } = this.#deps;
    const signal = this.#loop.stopped;
    signal.throwIfAborted();
    const { source } = await prepare();

    const restic = settings.format === 'restic' ? this.#deps.restic : undefined;
    // The incident must stay open until every service is there, and not only those that are due by the schedule.
    const hasFailed = this.#hasTried ? this.#failure !== null : this.#deps.hasOpenIncident?.() === true;
    const failedSinceMs = hasFailed ? (this.#behindSinceMs ?? undefined) : undefined;
    const copied = await restic?.copy(settings, { isForced: withFleet, failedSinceMs, signal });
    if (copied?.hasLost === true) this.#isFleetOwed = true;
    const faults: Refusal[] = [...(copied?.faults ?? [])];
    // The bindings, secrets and commits that go with the copied data must be in the bucket too.
    const hasCopied = (copied?.count ?? 0) > 0;
    let listed = await local.list();
    const hasServed = await local.hasServed();
    const isDue =
      withFleet || hasCopied || this.#isFleetOwed || this.#fleetDueMs(settings, listed.backups) <= clock.wallMs();
    const current = hasCopied && !this.#isFleetOwed ? await this.#currentFleetBackup(listed.backups) : null;
    if (current !== null) {
      [this.#fleetUnchangedMs, this.#isDeployed] = [clock.wallMs(), false];
      this.#deps.fleetUnchanged?.({ name: current.name, at: new Date(this.#fleetUnchangedMs).toISOString() });
    } else if (hasServed && isDue) {
      this.#isDeployed = false;
      const taken = await local
        .takeFleet(signal)
        .catch((fault: unknown) => refused(refusal('backup-failed', String(fault))));
      if (taken.ok) this.#lacks = taken.value.lacks;
      else faults.push(taken.refusal);
      this.#isFleetOwed = !taken.ok;
      listed = await local.list();
    }

    const followed = this.#followed;
    const nowMs = clock.wallMs();
    let hasListed = false;
    const saw = (stored: readonly StoredBackup[]): void => {
      hasListed = true;
      // Ignore a listing that was made with settings that have changed since.
      if (followed !== this.#followed) return;
      this.#stored = new Set(stored.filter(isSound).map(({ name }) => name));
      this.#damaged = stored.filter((backup) => backup.source === source && !isSound(backup)).length;
      this.#deps.listed?.(backupsFor(stored, source));
      const other = secondMachine(stored, source);
      const isRunning = other !== undefined && mayStillRun(settings, Date.parse(other.last), nowMs);
      this.#secondMachine = isRunning ? `${other.source} also backs up this fleet, last at ${other.last}.` : null;
    };
    const uploaded = await upload(settings, { local: hasServed ? listed.backups : [], nowMs, saw, signal });
    if (!uploaded.ok) faults.push(uploaded.refusal);

    const fleetBackups = newestFirst(upTo(nowMs, listed.backups).filter(isOfFleet));
    const awaited = this.awaited(fleetBackups);
    await local.remove(fleetBackups.slice(1).filter((backup) => !awaited.includes(backup)));
    if (restic !== undefined && uploaded.ok && Math.abs(nowMs - this.#prunedMs) >= PRUNE_EVERY_MS) {
      const pruned = await restic.prune(settings, 'daily', signal);
      if (pruned.ok) this.#prunedMs = nowMs;
      else faults.push(pruned.refusal);
    }
    // A destination that did not list its backups in this round cannot be pruned either.
    const mayBeFull = hasListed && faults.some((fault) => !isBusy(fault));
    if (restic !== undefined && mayBeFull && Math.abs(nowMs - this.#prunedAfterFailureMs) >= PRUNE_AFTER_FAILURE_MS) {
      this.#prunedAfterFailureMs = nowMs;
      await restic.prune(settings, causeOfPruning(faults), signal);
    }
    if (hasServed && faults.length === 0)
      this.#dueMs = Math.min(this.#dueMs, this.#fleetDueMs(settings, listed.backups));
    return [...faults, ...listed.faults];
  }

  /** The bucket's recent backup of the fleet as it is now, if any. Another would double the time of a small round. */
  async #currentFleetBackup(backups: readonly LocalBackup[]): Promise<LocalBackup | null> {
    const nowMs = this.#deps.clock.wallMs();
    const [newest] = newestFirst(backups.filter(isOfFleet));
    if (newest === undefined || this.#stored?.has(newest.name) !== true) return null;
    const ageMs = nowMs - Date.parse(newest.takenAt);
    return ageMs >= 0 && ageMs < UNCHANGED_FLEET_MS && (await this.#deps.local.isFleetUnchanged()) ? newest : null;
  }

  /**
   * When the fleet's next backup is due. It is also due after each target's backup, so that the bindings, secrets and
   * commits that go with it are there too.
   */
  #fleetDueMs({ schedule }: OffsiteSettings, backups: readonly LocalBackup[]): number {
    const nowMs = this.#deps.clock.wallMs();
    const [newest] = newestFirst(upTo(nowMs, backups));
    if (newest === undefined) return 0;
    const newestMs = Date.parse(newest.takenAt);
    const isConfirmed = newestMs <= this.#fleetUnchangedMs && this.#fleetUnchangedMs <= nowMs;
    if (!isConfirmed && !isOfFleet(newest)) return 0;
    const lastMs = isConfirmed ? this.#fleetUnchangedMs : newestMs;
    const scheduledMs = nextTime(schedule, lastMs) ?? Number.POSITIVE_INFINITY;
    return this.#isDeployed ? Math.min(scheduledMs, lastMs + AFTER_DEPLOYMENT_MS) : scheduledMs;
  }

  /** Reports failed and overdue uploads, and returns the delay before the next check. */
  #report(): number | null {
    if (this.#loop.stopped.aborted) return null;
    const { clock, report } = this.#deps;
    const nowMs = clock.wallMs();
    const causes = new Map<IncidentCode, string>();
    if (this.#lacks !== null) {
      const because = `The fleet’s backup lacks commits. ${this.#lacks.reason} Fix it, and run idunn offsite backup.`;
      causes.set('offsite-failed', because);
    }
    if (this.#failure?.isIncident === true) causes.set('offsite-failed', this.#failure.because);
    if (this.#damaged > 0)
      causes.set('offsite-damaged', `The off-site place has lost files that ${this.#damaged} of its backups need.`);
    const [settings, drill] = [this.#deps.settings(), this.#deps.lastDrill?.()];
    if (settings !== undefined && drill !== undefined && mayStillRun(settings, drill.atMs, nowMs)) {
      const at = new Date(drill.atMs).toISOString();
      causes.set('offsite-second-machine', `${drill.to} restored this fleet at ${at}, and this machine serves on.`);
    }
    if (this.#secondMachine !== null) causes.set('offsite-second-machine', this.#secondMachine);
    if (this.#behindSinceMs !== null && nowMs > this.#behindSinceMs + OVERDUE_MS) {
      causes.set('offsite-overdue', `Uploads are behind since ${new Date(this.#behindSinceMs).toISOString()}.`);
    }
    // An incident from an earlier daemon stays open until a round of uploads has succeeded (I10).
    report(causes, this.#hasTried && this.#failure === null ? undefined : CODES);
    const waitMs = this.#working === null ? Math.min(LOOK_AGAIN_MS, this.#dueMs - nowMs) : LOOK_AGAIN_MS;
    return Math.max(1, waitMs);
  }
}
