// Decides whether a confirmed rise in errors is the watched version's fault, and withdraws the blame if it proves
// wrong.

import { MARKS } from '@idunn/kernel/messages';
import { adviceFor, adviceWithData, readAndFix, versionText } from './advice.ts';
import type { Rise, RisenGroup } from './comparison.ts';
import { backupBefore, dataChangeOf, needsTrial, PASSED, whyNoRollback } from './obstacles.ts';
import { type LoggedRequest, pageOf } from './pages.ts';
import type { FollowedLog } from './read-log.ts';
import { type Blame, isOfSymptom, type ServedVersion, type Watch } from './record.ts';
import { lastGoodFor } from './versions.ts';
import { inState, type TrialDemands, type Watched, watchMsOf } from './watched.ts';

/** What is wrong with the watched version, and the last version that did not have it. */
export interface Regression extends TrialDemands {
  readonly says: string;
  readonly good: ServedVersion | null;
  readonly risen: readonly RisenGroup[];
  readonly isOneClient?: boolean;
  /** Why this kind of fault causes no rollback here. */
  readonly whyOnlyReported?: string | undefined;
}

export const regressionOfRise = (watch: Watch, log: FollowedLog, { says, isOneClient }: Rise): Regression => ({
  says,
  isOneClient,
  good: lastGoodOf(watch, log),
  risen: log.comparison.risenGroups(),
  broken: log.comparison.failures().filter((request) => log.normal.get(pageOf(request)) !== undefined),
});

export function lastGoodOf(
  watch: Watch,
  log: FollowedLog,
  failures: readonly LoggedRequest[] = log.comparison.failures(),
): ServedVersion | null {
  const [page = ''] = failures.map(pageOf);
  return lastGoodFor(log, { page, watchMs: watchMsOf(watch), isRollback: watch.isRollback === true });
}

/** The failing pages that the log cannot compare, and that the last good version fails on a copy too. */
export async function pagesToExcuse(
  world: Watched,
  watch: Watch,
  log: FollowedLog,
  signal: AbortSignal,
): Promise<readonly string[]> {
  const [good, doubtful] = [lastGoodOf(watch, log), log.comparison.doubtfulFailures()];
  if (good === null || doubtful.length === 0) return [];
  const way = await world.wayBack(good, signal);
  // The copy has today's data, and no previous value of a secret that was rotated or comes from elsewhere. A bad
  // migration or secret would break the page for both versions.
  if (way.isSameVersion || dataChangeOf(way) === 'migrated') return [];
  return (await world.askOldVersion(good, doubtful, signal)).map(pageOf);
}

/** Returns the watch in the state `rolling-back`, or else in `errors` with advice. */
export async function blameVersion(
  world: Watched,
  watch: Watch,
  regression: Regression,
  signal: AbortSignal,
): Promise<Watch> {
  const { says, good, risen, isOneClient = false, whyOnlyReported } = regression;
  const withoutRollback = (why: string): Watch =>
    inState(watch, 'errors', `${says}. Idunn did not roll back, because ${why}`);
  if (good === null)
    return { ...withoutRollback('no earlier version is known to be good'), advice: { text: readAndFix(watch) } };

  const wayBeforeTrial = await world.wayBack(good, signal);
  // The advice depends on how the old version does on a copy, so try it even if automatic rollback is off.
  const trial = needsTrial(wayBeforeTrial) ? await world.tryOldVersion(good, regression, signal) : PASSED;
  // Trying the old version takes a while, so read the way back again afterwards.
  const way = await world.wayBack(good, signal);

  const { revision } = watch.shown;
  const lastGood = { release: good.release, revision: good.revision };
  const blame: Blame = { revision, lastGood, risen, data: dataChangeOf(way), backup: backupBefore(way) };
  const why = whyNoRollback(way, trial, { isOneClient, whyOnlyReported, isRollback: watch.isRollback === true });
  // A rollback by hand keeps a new secret. If that fails alike, it says nothing about who is to blame.
  const testable = way.secrets && !isOfSymptom(blame) ? null : blame;
  if (why !== null) return { ...withoutRollback(why), blame: testable, advice: adviceFor(watch, good, way, trial) };
  const previous = { ...lastGood, sinceMs: good.sinceMs, untilMs: good.untilMs ?? good.sinceMs };
  return { ...inState(watch, 'rolling-back', says), previous, blame, operationId: world.freshId() };
}

/**
 * Updates the watch when the last good version, live again since `sinceMs`, shows the same errors. That withdraws the
 * blame from the newer version, unless a migration ran.
 */
export function afterSameErrors(watch: Watch, blame: Blame, sinceMs: number): Watch {
  const { lastGood, data, backup } = blame;
  const blamed = { ...watch, shown: { ...watch.shown, revision: blame.revision } };
  const alike = `the old version, ${versionText(blamed, lastGood)}, fails alike after the rollback`;
  const commit = `${MARKS.commit}${blame.revision.slice(0, 12)}`;
  if (data === 'migrated') {
    const because = `${alike}. The cause may be a migration, which a rollback leaves in the data`;
    return { ...inState(watch, 'errors', because), advice: adviceWithData(blamed, lastGood, backup) };
  }
  // Even without a migration, the commit may have written rows that break both versions.
  const unless = data === 'none' ? '' : ', unless it has damaged the data';
  const because = `${alike}. So the deployment of ${commit} did not cause the errors${unless}`;
  // These errors count as normal from now on, so drop the earlier versions from the comparison.
  const versions = [{ ...lastGood, transaction: watch.shown.transaction, sinceMs, verdict: 'good' } as const];
  return { ...inState(watch, 'not-judged', because), versions, blame: { ...blame, isWithdrawn: true } };
}
