import { type Answer, answered, type IdunnVersion, type RefusalAnswer } from '@idunn/client';
import { decline } from '../system/decline.ts';
import type { KeptVersion, VersionLink } from './versions.ts';

/** An upgrade or a way back. It is on the disk before anything changes, and until everything is done. */
export interface Intent {
  readonly id: string;
  readonly back: boolean;
  readonly from: IdunnVersion | null;
  /** `from`, if its files are still there. */
  readonly fallback: KeptVersion | null;
  readonly to: KeptVersion;
  readonly reason: string | null;
  /** The records may go back to the copy that a version has left, if it cannot read them. */
  readonly mayForget: boolean;
  /** Why `to` was given up. */
  readonly failure: RefusalAnswer | null;
}

/** What an upgrade does to a machine. Each effect looks first, so it may be repeated (I6). */
export interface UpgradeEffects {
  save(intent: Intent | null): Promise<void>;
  current(): Promise<KeptVersion | null>;
  point(link: VersionLink, to: KeptVersion | null): Promise<void>;
  /** Whether a daemon of this version answers. */
  runs(version: KeptVersion): Promise<boolean>;
  /** Sees every daemon of the fleet gone. */
  stop(): Promise<Answer<unknown>>;
  /** Keeps a verified copy of the records as this version has left them. */
  saveRecords(version: KeptVersion): Promise<Answer<unknown>>;
  /** Brings that copy back, if the version cannot read the records. Answers where they went, if it did. */
  fitRecords(version: KeptVersion): Promise<Answer<string | null>>;
  /** Undoes that: the records come back from `aside`, and the version has its copy again. */
  regainRecords(version: KeptVersion, aside: string): Promise<Answer<unknown>>;
  /** Starts the daemon of `current`. */
  start(): Promise<Answer<unknown>>;
  /** Waits until the daemon has replaced its helpers. Answers those that it has not; refused if it does not last. */
  settle(version: KeptVersion): Promise<Answer<readonly string[]>>;
  /** Enters the upgrade in the history, if the daemon that runs can. */
  record(intent: Intent): Promise<void>;
}

export type UpgradeEnding =
  | { readonly outcome: 'done'; readonly outdated: readonly string[] }
  | { readonly outcome: 'rolled-back'; readonly refusal: RefusalAnswer }
  /** `second`: why the former version did not come back either. */
  | { readonly outcome: 'failed'; readonly refusal: RefusalAnswer; readonly second: RefusalAnswer | null };

/** Carries out an intent from wherever an earlier command was killed. */
export async function carryOut(effects: UpgradeEffects, intent: Intent): Promise<UpgradeEnding> {
  if (intent.failure !== null) return fallBack(effects, intent, intent.failure);
  await effects.save(intent);
  // A daemon from before builds had names cannot enter it afterwards.
  if (intent.to.unnamed === true) await effects.record(intent);
  const left = await leave(effects, intent).catch(unusable);
  if (!left.ok) return fallBack(effects, intent, left.refusal);
  const moved = await moveTo(effects, intent.to, intent).catch(unusable);
  if (!moved.ok) return fallBack(effects, { ...intent, mayForget: true }, moved.refusal);
  // There is one step back: a repeated `--back` must not go forward again.
  if (intent.back) await effects.point('previous', null);
  else if (intent.from?.build !== intent.to.build) await effects.point('previous', intent.fallback);
  await effects.record(intent);
  await effects.save(null);
  return { outcome: 'done', outdated: moved.value };
}

/** A file that cannot be written, as on a full disk, must not end the command while no daemon runs. */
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

/** Copies the records for the way back. Once `current` has moved on, another version may have written to them. */
async function leave(effects: UpgradeEffects, { back, fallback, to }: Intent): Promise<Answer<unknown>> {
  if (back || fallback === null || fallback.build === to.build) return answered(null);
  const current = await effects.current();
  const isLeft = current !== null && current.build !== fallback.build && !(await effects.runs(fallback));
  if (isLeft) return answered(null);
  await effects.point('current', fallback);
  const stopped = await effects.stop();
  return stopped.ok ? effects.saveRecords(fallback) : stopped;
}

/** The link moves first, so that whoever starts a daemon from then on starts the right one. */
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
  const started = await effects.start();
  if (started.ok) return effects.settle(version);
  // Nobody has served on the older records, so the newer ones are still true. systemd may be trying again.
  if (back && fitted.value !== null && (await effects.stop()).ok) await effects.regainRecords(version, fitted.value);
  return started;
}
