import type { EngineApi, IncidentCode } from '@idunn/authority';
import { nextTime, type Schedule } from '@idunn/config';
import { type Clock, questionsOf, RoundLoop, type Timers } from '@idunn/kernel';
import { isObstacle } from '@idunn/stores';
import { type BackupKeeper, IDUNN } from './manager.ts';
import type { BackupSettings } from './settings.ts';
import type { BackupTrials } from './trials.ts';

/** Timers are monotonic, so the wall clock is read again after this time at the latest. */
const LOOK_AGAIN_MS = 60_000;
export const RETRY_MS = 300_000;
export const OVERDUE_MS = 3_600_000;
const CODES: ReadonlySet<IncidentCode> = new Set(['backup-failed', 'backup-overdue', 'backup-unrestorable']);
const UNRESTORABLE: ReadonlySet<IncidentCode> = new Set(['backup-unrestorable']);

export interface SchedulerDeps {
  readonly keeper: Pick<BackupKeeper, 'settingsOf' | 'isSilent' | 'servedPlan' | 'scheduled' | 'take' | 'prune'>;
  /** Targets that have a binding file, and whether it is free of faults. The same map means the same settings. */
  readonly targets: () => ReadonlyMap<string, boolean>;
  readonly report: EngineApi['reportBackups'];
  readonly trials?: Pick<BackupTrials, 'consider' | 'withdraw' | 'failureOf'>;
  /** Gets the warnings of each backup that open no incident. */
  readonly warn?: (target: string, warnings: readonly string[]) => void;
  /** Called when all due backups are done. */
  readonly settled?: () => void;
  readonly clock: Pick<Clock, 'wallMs'>;
  readonly timers: Timers;
  readonly log: (text: string) => void;
}

/** The state of one target's backup schedule. Only the backup files are durable. */
interface Watched {
  readonly settings: BackupSettings & { readonly schedule: Schedule };
  /** When the next backup is due, by the wall clock; `unread` until the directory was read. */
  dueMs: number | 'unread';
  /** When the newest scheduled backup was taken. */
  lastMs?: number;
  failure: { readonly because: string; readonly retryMs: number } | null;
  /** Problems that would block restoring the last backup. Not stored, so unknown until the next backup. */
  obstacles?: readonly string[];
  /** The target's machine is silent. The backup waits instead of failing, and eventually becomes overdue. */
  isWaiting?: boolean;
  /** No scheduled backup exists yet, and none has been tried. */
  isFirst?: boolean;
}

/** Takes scheduled backups, one at a time in the fleet. Missed times are made up for by one backup. */
export class BackupScheduler {
  readonly #deps: SchedulerDeps;
  readonly #watched = new Map<string, Watched>();
  /** Targets with state whose binding has a fault. */
  readonly #faulty = new Set<string>();
  readonly #loop: RoundLoop;
  #working: Promise<void> | null = null;
  #followed: ReadonlyMap<string, boolean> | null = null;

  constructor(deps: SchedulerDeps) {
    this.#deps = deps;
    this.#loop = new RoundLoop(deps.timers, () => this.#startDueWork());
  }

  /** Applies changed bindings and starts due backups. Never waits, so a hung disk still opens an incident. */
  look(): void {
    void this.#loop.run();
  }

  #startDueWork(): number | null {
    this.#follow();
    this.#working ??= this.#work().finally(() => {
      this.#working = null;
      this.#deps.settled?.();
      this.#loop.runIn(this.#report());
    });
    return this.#report();
  }

  async stop(): Promise<void> {
    void this.#loop.stop();
    await this.#working;
  }

  #follow(): void {
    const targets = this.#deps.targets();
    if (targets === this.#followed) return;
    this.#followed = targets;
    for (const target of new Set([...targets.keys(), ...this.#watched.keys(), ...this.#faulty])) {
      // A typing mistake in a binding must not end its backups.
      if (targets.get(target) === false) continue;
      if (this.#faulty.delete(target) && !this.#watched.has(target)) this.#deps.report(target, new Map());
      const { schedule, ...rest } = this.#deps.keeper.settingsOf(target);
      if (schedule === null) {
        this.#deps.trials?.withdraw(target);
        if (this.#watched.delete(target)) this.#deps.report(target, new Map());
      } else if (JSON.stringify({ ...rest, schedule }) !== JSON.stringify(this.#watched.get(target)?.settings)) {
        this.#watched.set(target, { settings: { ...rest, schedule }, dueMs: 'unread', failure: null });
      }
    }
  }

  async #hasState(target: string): Promise<boolean> {
    return ((await this.#deps.keeper.servedPlan(target))?.state ?? null) !== null;
  }

  async #work(): Promise<void> {
    for (const [target, isValid] of this.#deps.targets()) {
      if (!isValid && (await this.#hasState(target).catch(() => true))) this.#faulty.add(target);
    }
    for (const [target, watched] of this.#watched) {
      try {
        // Nothing is due before a release with state has served, or after the target was removed.
        const plan = await this.#deps.keeper.servedPlan(target);
        watched.isWaiting = plan !== null && plan.state !== null && this.#deps.keeper.isSilent(plan.machine);
        if (watched.isWaiting) continue;
        if ((plan?.state ?? null) === null) {
          watched.obstacles = [];
          watched.dueMs = 'unread';
          watched.failure = null;
          continue;
        }
        if (watched.dueMs === 'unread') await this.#read(target, watched);
        if (attemptMs(watched) <= this.#deps.clock.wallMs()) await this.#take(target, watched);
        const { lastMs, settings } = watched;
        if (lastMs !== undefined) this.#deps.trials?.consider(target, lastMs, settings.tryDays ?? 0);
      } catch (fault) {
        this.#failed(target, watched, String(fault));
      }
    }
  }

  /** The first backup is due at once. */
  async #read(target: string, watched: Watched): Promise<void> {
    const { keeper, clock } = this.#deps;
    const nowMs = clock.wallMs();
    // Set first, so that a directory which never answers makes the backup overdue.
    watched.dueMs = nowMs;
    const backups = await keeper.scheduled(target, watched.settings);
    const lastMs = backups.map(({ manifest }) => Date.parse(manifest.takenAt)).find((atMs) => atMs <= nowMs);
    watched.isFirst = lastMs === undefined;
    if (lastMs === undefined) return;
    watched.lastMs = lastMs;
    watched.dueMs = after(watched, lastMs);
  }

  async #take(target: string, watched: Watched): Promise<void> {
    const { keeper, clock } = this.#deps;
    const signal = this.#loop.stopped;
    if (signal.aborted) return;
    const taken = await keeper.take({ target, kind: 'scheduled', by: IDUNN }, signal, watched.settings);
    // The program may not have written anything yet: it has just started, or the backup is only on by default.
    const mayBeEmpty = watched.isFirst === true || watched.settings.isImplied === true;
    const isIdle = !taken.ok && taken.refusal.code === 'nothing-to-back-up' && mayBeEmpty;
    watched.isFirst = false;
    if (!taken.ok && !isIdle) {
      // Nobody is there to answer a question, so the incident must say how.
      const { reason, remedy } = taken.refusal;
      return this.#failed(target, watched, questionsOf(taken.refusal).length > 0 ? `${reason} ${remedy}` : reason);
    }
    watched.dueMs = after(watched, clock.wallMs());
    watched.failure = null;
    watched.obstacles = (taken.ok ? taken.value.manifest.warnings : undefined)?.filter(isObstacle) ?? [];
    if (!taken.ok) return;
    watched.obstacles = [...watched.obstacles, ...(taken.value.missed ?? [])];
    this.#deps.warn?.(target, taken.value.manifest.warnings?.filter((warning) => !isObstacle(warning)) ?? []);
    watched.lastMs = Date.parse(taken.value.manifest.takenAt);
    await keeper.prune(target, watched.settings, taken.value.file);
  }

  #failed(target: string, watched: Watched, because: string): void {
    const nowMs = this.#deps.clock.wallMs();
    watched.failure = { because, retryMs: Math.min(nowMs + RETRY_MS, after(watched, nowMs)) };
    this.#deps.log(`the scheduled backup of ${target} failed: ${because}`);
  }

  /** Reports failed and overdue backups, and returns the delay before the next check. */
  #report(): number | null {
    if (this.#loop.stopped.aborted) return null;
    const { clock, report } = this.#deps;
    const nowMs = clock.wallMs();
    let wakeMs = nowMs + LOOK_AGAIN_MS;
    for (const target of this.#faulty) if (!this.#watched.has(target)) report(target, new Map([faultOf(target)]));
    for (const [target, watched] of this.#watched) {
      const failedTrial = this.#deps.trials?.failureOf(target) ?? null;
      // A failed test restore explains an earlier daemon's incident, so the next good one may close it.
      if (failedTrial !== null) watched.obstacles ??= [];
      const { dueMs, failure, obstacles } = watched;
      const causes = new Map(this.#faulty.has(target) ? [faultOf(target)] : []);
      const unrestorable = failedTrial ?? obstacles?.[0];
      if (unrestorable !== undefined) causes.set('backup-unrestorable', unrestorable);
      if (failure !== null) causes.set('backup-failed', failure.because);
      if (dueMs !== 'unread' && nowMs > dueMs + OVERDUE_MS) {
        causes.set('backup-overdue', `The backup of ${target} was due at ${new Date(dueMs).toISOString()}.`);
      }
      // An incident from an earlier daemon stays open until a backup has succeeded (I10).
      const isOpen = dueMs === 'unread' ? this.#working !== null || watched.isWaiting === true : dueMs <= nowMs;
      report(target, causes, isOpen ? CODES : obstacles === undefined ? UNRESTORABLE : undefined);
      if (this.#working === null) wakeMs = Math.min(wakeMs, attemptMs(watched));
    }
    return Math.max(1, wakeMs - nowMs);
  }
}

const faultOf = (target: string): [IncidentCode, string] => [
  'backup-binding-invalid',
  `bindings/${target}.toml has a fault, so the backups of ${target} may not be taken or uploaded.`,
];

const after = ({ settings }: Watched, atMs: number): number =>
  nextTime(settings.schedule, atMs) ?? Number.POSITIVE_INFINITY;

const attemptMs = ({ dueMs, failure, isWaiting }: Watched): number =>
  dueMs === 'unread' || isWaiting === true ? Number.POSITIVE_INFINITY : Math.max(dueMs, failure?.retryMs ?? 0);
