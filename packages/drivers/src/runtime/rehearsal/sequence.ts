import type { RehearsalContract, StateContract } from '@idunn/config';
import { type Outcome, ok } from '@idunn/kernel';
import { type OverlayUse, orWithoutOverlays, type ServerStorePort, type TrialDatabase } from '@idunn/stores';

/** One pass through the steps of a sequence. Each pass has copies of its own. */
export interface SequenceAttempt {
  /** Says whether the copy of the files may use overlays, and records that it does. */
  readonly overlayUse: OverlayUse;
  /** The copy of the live database, or `null` if the sequence names no server. */
  readonly database: TrialDatabase | null;
  /** Whether the server can make a copy with more rows than this one. */
  readonly hasLarger: boolean;
}

/** The work that runs on a copy. The copy must last until it has ended. */
export type WorkOnCopy<Copy, T> = (copy: Copy) => Promise<Outcome<T>>;

/** The steps by which a rehearsal, a replay, a trial or a test restore tries a version on a copy. */
export interface CopySequence<Copy, Migrated, Result> {
  /** The server whose live database is copied to a temporary server before the files are (P5). */
  readonly server?: {
    readonly store: Pick<ServerStorePort, 'onTrialCopy'>;
    readonly state: StateContract;
    readonly rehearsal: RehearsalContract;
  } | null;
  /** Makes a new copy and runs `work` on it. This step surrounds the other two, so that it can clean up after them. */
  readonly copy: <T>(attempt: SequenceAttempt, work: WorkOnCopy<Copy, T>) => Promise<Outcome<T>>;
  /** Migrates the copy. After a refusal, nothing is started. */
  readonly migrate: WorkOnCopy<Copy, Migrated>;
  /** Starts the version on the copy and judges it. If the attempt `hasLarger`, it may return `NEEDS_MORE_ROWS`. */
  readonly start: (copy: Copy, migrated: Migrated) => Promise<Outcome<Result | null>>;
}

/** The result by which `start` asks for another attempt, on a larger copy of the database. */
export const NEEDS_MORE_ROWS: Outcome<null> = ok(null);

/** The `migrate` step of a sequence that starts the version on the copy as it is. */
export const noMigration = async (): Promise<Outcome<null>> => ok(null);

/**
 * Copies, migrates and starts. It begins again with new copies if `start` needs more rows, or if an overlay may have
 * caused a failure. Each step watches for cancellation itself, because each reports it in its own words.
 */
export function runOnCopy<Copy, Migrated, Result>(
  signal: AbortSignal,
  { server, copy, migrate, start }: CopySequence<Copy, Migrated, Result>,
): Promise<Outcome<Result>> {
  const runSteps = (attempt: SequenceAttempt): Promise<Outcome<Result | null>> =>
    copy<Result | null>(attempt, async (made) => {
      const migrated = await migrate(made);
      return migrated.ok ? start(made, migrated.value) : migrated;
    });

  return orWithoutOverlays<Result>(signal, async (overlayUse) => {
    if (server) {
      const { store, state, rehearsal } = server;
      return store.onTrialCopy<Result>({ state, rehearsal }, signal, (database, hasLarger) =>
        runSteps({ overlayUse, database, hasLarger }),
      );
    }
    const outcome = await runSteps({ overlayUse, database: null, hasLarger: false });
    if (!outcome.ok) return outcome;
    if (outcome.value === null) throw new TypeError('only a server has a larger copy');
    return ok(outcome.value);
  });
}
