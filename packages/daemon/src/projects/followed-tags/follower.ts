import type { DeepReadonly, TargetStatus } from '@idunn/client';
import { dailySchedule, dueTime } from '@idunn/config';
import { type Refusal, RoundLoop, type Timers } from '@idunn/kernel';
import { checkTags, type TagCheckDeps } from './check.ts';
import type { TagsRecord } from './record.ts';

/** The wait between two checks of the wall clock. Timers are monotonic, and would not notice if that clock jumps. */
const LOOK_AGAIN_MS = 60_000;
/**
 * The operator chose a quiet hour. If a check cannot begin within this time of that hour, it waits for the next day.
 */
export const WINDOW_MS = 2 * 3_600_000;

export type FollowedTagsStatus = DeepReadonly<NonNullable<TargetStatus['followedTags']>>;

export interface TagFollowerDeps extends TagCheckDeps {
  readonly timers: Timers;
  /** The projects that follow their tags. */
  targets(): readonly string[];
  /** The project's `compose.follow_tags`. */
  timeOf(target: string): string | undefined;
  isRunning(transaction: string): Promise<boolean>;
  onFailure(target: string, refusal: Refusal): void;
  onFault(fault: unknown): void;
}

/** Checks each project's tags once a day. It updates one project at a time, because each trial needs memory. */
export class TagFollower {
  readonly #deps: TagFollowerDeps;
  readonly #records: Map<string, TagsRecord>;
  readonly #loop: RoundLoop;

  constructor(deps: TagFollowerDeps, records: readonly TagsRecord[]) {
    this.#records = new Map(records.map((record) => [record.target, record]));
    const save = async (record: TagsRecord): Promise<void> => {
      await deps.save(record);
      this.#records.set(record.target, record);
    };
    this.#deps = { ...deps, save };
    this.#loop = new RoundLoop(deps.timers, () => this.#checkAll());
  }

  /** `liveIncarnation` is `undefined` while the project is down or busy. */
  statusOf(target: string, liveIncarnation: string | undefined): FollowedTagsStatus | undefined {
    const at = this.#deps.timeOf(target);
    if (at === undefined) return undefined;
    const { check = null, update = null, left } = this.#records.get(target) ?? {};
    const failed = update?.transaction && update.incarnation === liveIncarnation ? Object.keys(update.images) : [];
    return {
      at,
      checkedAt: check && new Date(check.atMs).toISOString(),
      failure: check?.failure ?? null,
      heldBack: left && left.incarnation === liveIncarnation ? [...failed, ...left.tags] : failed,
    };
  }

  /** Runs the checks that are due, after those under way. Without a project that follows tags, it sets no timer. */
  look(): Promise<void> {
    return this.#loop.run();
  }

  stop(): Promise<void> {
    return this.#loop.stop();
  }

  async #checkAll(): Promise<number | null> {
    const targets = this.#deps.targets();
    for (const target of targets) await this.#checkIfDue(target).catch((fault: unknown) => this.#deps.onFault(fault));
    return targets.length === 0 ? null : LOOK_AGAIN_MS;
  }

  async #checkIfDue(target: string): Promise<void> {
    const deps = this.#deps;
    const { stopped } = this.#loop;
    const [schedule, nowMs] = [dailySchedule(deps.timeOf(target) ?? ''), deps.clock.wallMs()];
    const dueMs = schedule && dueTime(schedule, nowMs - WINDOW_MS, nowMs);
    const record = this.#records.get(target) ?? { schema: 'idunn.followed-tags/v1', target, check: null, update: null };
    if (dueMs === null || dueMs === record.check?.dueMs || stopped.aborted || (await this.#isUpdating(nowMs))) return;
    const checked = await checkTags(deps, record);
    const next = checked.ok ? checked.value : record;
    if (next === 'later' || (stopped.aborted && !checked.ok)) return;
    const failure = checked.ok ? null : checked.refusal.reason;
    await deps.save({ ...next, check: { dueMs, atMs: deps.clock.wallMs(), failure } });
    if (!checked.ok) deps.onFailure(target, checked.refusal);
  }

  /**
   * Whether an update is running. Only a recent one counts, so that a stuck update does not block the other projects.
   */
  async #isUpdating(nowMs: number): Promise<boolean> {
    for (const { check, update } of this.#records.values()) {
      const isRecent = check !== null && nowMs - check.atMs < WINDOW_MS / 4;
      if (isRecent && update?.transaction && (await this.#deps.isRunning(update.transaction))) return true;
    }
    return false;
  }
}
