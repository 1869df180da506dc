import { type Answer, answered, type IdunnVersion, type RefusalAnswer } from '@idunn/client';
import { decline } from '../system/decline.ts';
import type { KeptVersion, VersionLink } from './versions.ts';

/** An upgrade or a downgrade. It is stored on disk before anything changes, and until everything is done. */
export interface Intent {
  readonly id: string;
  readonly back: boolean;
  readonly from: IdunnVersion | null;
  /** The `from` version, if its files still exist. */
  readonly fallback: KeptVersion | null;
  readonly to: KeptVersion;
  readonly reason: string | null;
  /** If a version cannot read the records, they may be replaced by the copy that this version left. */
  readonly mayForget: boolean;
  /** Why the move to `to` was abandoned. */
  readonly failure: RefusalAnswer | null;
}

/** What an upgrade does to a machine. Each effect observes first, so it is safe to repeat (I6). */
export interface UpgradeEffects {
  /** Stores the intent of the upgrade durably. `null` deletes it. */
  save(intent: Intent | null): Promise<void>;
  current(): Promise<KeptVersion | null>;
  /** Points the symbolic link at a version. `null` removes the link. */
  point(link: VersionLink, to: KeptVersion | null): Promise<void>;
  /** Whether a daemon of this version responds. */
  runs(version: KeptVersion): Promise<boolean>;
  /** Stops every daemon of the fleet and waits until they are gone. */
  stop(): Promise<Answer<unknown>>;
  /** Saves a verified backup of the record store, as this version of Idunn left it. */
  saveRecords(version: KeptVersion): Promise<Answer<unknown>>;
  /**
   * Restores the backup from `saveRecords` if this version cannot read the present records. Returns the path to which
   * the present records were moved, or `null` if they stay.
   */
  fitRecords(version: KeptVersion): Promise<Answer<string | null>>;
  /**
   * Undoes `fitRecords`. The newer records at the path `aside` become the live ones again, and the older records go
   * back to being this version's backup.
   */
  regainRecords(version: KeptVersion, aside: string): Promise<Answer<unknown>>;
  /** Ends the helpers that the daemon of this version would not replace by itself. */
  endNewerHelpers(version: KeptVersion): Promise<void>;
  /** Starts the daemon of `current`. */
  start(): Promise<Answer<unknown>>;
  /**
   * Waits until the daemon has replaced its helpers, and returns those that it has not. Refused if the daemon does not
   * stay up.
   */
  settle(version: KeptVersion): Promise<Answer<readonly string[]>>;
  /** Records the upgrade in the history, if the running daemon supports that. */
  record(intent: Intent): Promise<void>;
}

export type UpgradeEnding =
  | { readonly outcome: 'done'; readonly outdated: readonly string[] }
  | { readonly outcome: 'rolled-back'; readonly refusal: RefusalAnswer }
  /** `second`: why the former version did not start again either. */
  | { readonly outcome: 'failed'; readonly refusal: RefusalAnswer; readonly second: RefusalAnswer | null };

/** Carries out an intent, resuming wherever an earlier command was killed. */
export async function carryOut(effects: UpgradeEffects, intent: Intent): Promise<UpgradeEnding> {
  if (intent.failure !== null) return fallBack(effects, intent, intent.failure);
  await effects.save(intent);
  // Record first, because a daemon that predates named builds cannot record the upgrade afterwards.
  if (intent.to.unnamed === true) await effects.record(intent);
  const left = await leave(effects, intent).catch(unusable);
  if (!left.ok) return fallBack(effects, intent, left.refusal);
  const moved = await moveTo(effects, intent.to, intent).catch(unusable);
  if (!moved.ok) return fallBack(effects, { ...intent, mayForget: true }, moved.refusal);
  // Only one step back is kept. A repeated `--back` must not go forward again.
  if (intent.back) await effects.point('previous', null);
  else if (intent.from?.build !== intent.to.build) await effects.point('previous', intent.fallback);
  await effects.record(intent);
  await effects.save(null);
  return { outcome: 'done', outdated: moved.value };
}

/** A write failure, such as on a full disk, must not abort the command while no daemon runs. */
function unusable(error: unknown): Answer<never> {
  if (error instanceof Error && 'syscall' in error) return decline('files-unusable', error.message);
  throw error;
}

async function fallBack(effects: UpgradeEffects, given: Intent, refusal: RefusalAnswer): Promise<UpgradeEnding> {
  const intent = { ...given, failure: refusal };
  await effects.save(intent).catch(unusable);
  const { fallback, to, mayForget } = intent;
  const moved =
    fallback === null || fallback.build === to.build
      ? null
      : await moveTo(effects, fallback, { mayForget, back: false }).catch(unusable);
  await effects.record(intent);
  await effects.save(null);
  if (moved?.ok === true) return { outcome: 'rolled-back', refusal };
  return { outcome: 'failed', refusal, second: moved?.refusal ?? null };
}

/**
 * Stops the daemon and copies the records for a later downgrade. This is skipped once `current` has moved on, because
 * another version may then have written to them.
 */
async function leave(effects: UpgradeEffects, { back, fallback, to }: Intent): Promise<Answer<unknown>> {
  if (back || fallback === null || fallback.build === to.build) return answered(null);
  const current = await effects.current();
  const isLeft = current !== null && current.build !== fallback.build && !(await effects.runs(fallback));
  if (isLeft) return answered(null);
  await effects.point('current', fallback);
  const stopped = await effects.stop();
  return stopped.ok ? effects.saveRecords(fallback) : stopped;
}

/** The link moves first, so that any daemon started from then on has the right version. */
async function moveTo(
  effects: UpgradeEffects,
  version: KeptVersion,
  { mayForget, back }: Pick<Intent, 'mayForget' | 'back'>,
): Promise<Answer<readonly string[]>> {
  await effects.point('current', version);
  if (await effects.runs(version)) return effects.settle(version);
  const stopped = await effects.stop();
  if (!stopped.ok) return stopped;
  const fitted = mayForget ? await effects.fitRecords(version) : answered(null);
  if (!fitted.ok) return fitted;
  if (back) await effects.endNewerHelpers(version);
  const started = await effects.start();
  if (started.ok) return effects.settle(version);
  // No daemon has served on the older records, so the newer ones are still valid. Stop first, because systemd may be
  // retrying.
  if (back && fitted.value !== null && (await effects.stop()).ok) await effects.regainRecords(version, fitted.value);
  return started;
}
