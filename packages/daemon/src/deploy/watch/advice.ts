// Writes the advice that a person gets when a deployment has raised the error rate: how to get back to a good version.

import { rollingBack, rollingBackWithData } from '@idunn/authority';
import { codeVersionOf } from '@idunn/config';
import { type Outcome, ok, refused } from '@idunn/kernel';
import { MARKS } from '@idunn/kernel/messages';
import { backupBefore, breakOf, mayBeMigrated, type OldVersionTrial, type WayBack } from './obstacles.ts';
import type { Advice, NamedVersion, ServedVersion, Watch } from './record.ts';

/** The refusals of a rollback that a new build of the commit avoids. */
const NEEDS_BUILD: ReadonlySet<string> = new Set([
  'release-not-retained',
  'release-missing',
  'interpreter-changed',
  'grant-withdrawn',
]);

/** Names a version so that it differs from the watched one. */
export function versionText({ shown, versions }: Watch, { release, revision }: NamedVersion): string {
  const commit = `${MARKS.commit}${revision.slice(0, 12)}`;
  if (revision !== shown.revision) return commit;
  const since = versions.slice(0, versions.findLastIndex((one) => one.release === release) + 1);
  const hasOtherImages = new Set(since.map(({ imagesMark }) => imagesMark)).size > 1;
  return `${commit} with its earlier ${hasOtherImages ? 'images' : 'settings'}`;
}

const whereErrorsAre = ({ target }: Watch): string => `The errors are in idunn logs ${target}.`;

export const readAndFix = (watch: Watch): string => `${whereErrorsAre(watch)} Deploy a fix.`;

/** What a person can do to get back to the last good version. */
export function adviceFor(watch: Watch, good: ServedVersion, way: WayBack, trial: OldVersionTrial): Advice {
  const { refusal } = way;
  const version = `the last good version, ${versionText(watch, good)}`;
  if (way.secrets?.isOnlyChange) {
    const text = `${whereErrorsAre(watch)} Only ${way.secrets.names} has changed. To go back to the previous value`;
    return { text, command: way.secrets.applying };
  }
  if (way.lacksMigrations) {
    const text = `${whereErrorsAre(watch)} To deploy ${version}, and run its migrations again`;
    return { text, command: deploying(watch, way) };
  }
  if (way.isSameVersion) return adviceForSameVersion(watch, good, way);
  const isDataUnfit = breakOf(way) !== undefined || trial.kind === 'failed' || refusal?.code === 'state-moved-on';
  const isUntested = mayBeMigrated(way) && !isDataUnfit;
  // A new build of the live commit would fail again, and nothing shows that an older one fits changed data.
  if (refusal?.code === 'release-not-retained' && (good.revision === watch.shown.revision || isUntested)) {
    return { text: `${readAndFix(watch)} Idunn no longer keeps ${version}.` };
  }
  const start = commandToStart(watch, good, way);
  if (!start.ok)
    return { text: `${readAndFix(watch)} Idunn refuses a rollback to ${version}. ${start.refusal.remedy}` };
  if (isDataUnfit) return adviceWithData(watch, good, backupBefore(way), start.value);
  const doubt =
    trial.kind === 'not-tried' ? ' The old version is untested on today’s data, so check it afterwards.' : '';
  return { text: `${whereErrorsAre(watch)}${doubt} To go back to ${version}`, command: start.value };
}

const deploying = ({ target }: Watch, { ref }: WayBack): string => `idunn up ${target} --ref ${ref}`;

/** The command that starts the good version, once the data fits it. */
function commandToStart(watch: Watch, good: ServedVersion, way: WayBack): Outcome<string> {
  const { refusal, unset } = way;
  const rollback = (way.secrets ? `${way.secrets.saving} && ` : '') + rollingBack(watch.target, good);
  if (refusal === null || refusal.code === 'state-moved-on') return ok(rollback);
  if (refusal.code === 'grant-withdrawn' && unset.length > 0) {
    const setting = `idunn env set ${watch.target} ${unset.join(' ')} --from ${good.release.slice(7, 19)}`;
    return ok(`${setting} --no-restart && ${rollback}`);
  }
  const helpsToBuild = NEEDS_BUILD.has(refusal.code) && good.revision !== watch.shown.revision;
  return helpsToBuild ? ok(deploying(watch, way)) : refused(refusal);
}

/** Advice for a version whose code and variables have worked before. The data or a secret must have changed. */
function adviceForSameVersion(watch: Watch, good: ServedVersion, way: WayBack): Advice {
  const ranOtherCode = watch.versions.some(
    (one) => one.sinceMs > good.sinceMs && codeVersionOf(one) !== codeVersionOf(good),
  );
  if (mayBeMigrated(way) && ranOtherCode) return adviceWithData(watch, good, backupBefore(way));
  return {
    text: `${whereErrorsAre(watch)} If you have changed a secret, set its old value again: no rollback does that.`,
  };
}

/** Advice for the case that the last good version no longer works on today's data. */
export function adviceWithData(
  watch: Watch,
  good: NamedVersion,
  backup: string | null,
  start: string = rollingBack(watch.target, good),
): Advice {
  const { target } = watch;
  const text =
    `${readAndFix(watch)} Or go back to the last good version, ${versionText(watch, good)}, ` +
    'with the data from before the change, and lose every write since';
  if (backup !== null) return { text, command: rollingBackWithData(target, backup, start) };
  return {
    text:
      `${text}. For that, choose a backup of that commit in idunn backup ${target} --list, ` +
      'and restore it with --with-code.',
  };
}
