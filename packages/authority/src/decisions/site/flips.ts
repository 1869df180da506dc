// Chooses which flips of a static site are kept or rolled back to. A flip switches the site's symlink to a release.

import { type AnyPlan, differsOnlyInDomains, routeDriverOf, type StaticPlan } from '@idunn/config';
import { type Evidence, type Outcome, ok, type Refusal, refusal, refused } from '@idunn/kernel';
import type { SiteLink } from '../../ports/site-port.ts';
import type { SiteDirectory, SiteFlip } from '../../records/site.ts';
import { flipsOf, RETAINED_LIMIT, servedSite, type TargetRecord } from '../../records/target.ts';
import { newestVersions } from '../checks/retention.ts';

/** The flips to keep once `flip` is the newest. They are in commit order, never in clock order. */
export function withFlip(
  target: TargetRecord,
  flip: SiteFlip,
  plan: StaticPlan,
  plans: Readonly<Record<string, AnyPlan>> = {},
): readonly SiteFlip[] {
  const others = flipsOf(target).filter(({ directory }) => directory !== flip.directory);
  const finished = others.filter(({ unfinished }) => unfinished === undefined);
  // An abandoned flip never displaces a flip that served (F4).
  if (flip.unfinished !== undefined) return [flip, ...finished].slice(0, RETAINED_LIMIT);
  return newestVersions([flip, ...finished], Math.max(2, plan.retainReleases), plans);
}

/**
 * The earlier flips that an arrival keeps. If the site comes back with another release, none are kept, because this
 * machine does not know which release served before it.
 */
export function flipsBeforeArrival(target: TargetRecord, { release }: SiteDirectory): SiteFlip[] {
  const [newest, ...earlier] = flipsOf(target);
  return newest?.release === release ? earlier : [];
}

/** Chooses the flip for a rollback. `to` is a prefix of a directory name, build, commit or release. */
export function chooseFlip(
  target: TargetRecord,
  to: string | null,
  plans: Readonly<Record<string, AnyPlan>> = {},
): Outcome<SiteFlip> {
  const name = target.target;
  const remedy = `See idunn release list ${name}, or build a commit again: idunn up ${name} --ref COMMIT`;
  const flips = flipsOf(target);
  if (to === null) {
    const [newest, ...earlier] = flips;
    const live = newest && newest.unfinished === undefined ? plans[newest.plan] : null;
    // After the site has left, its previous release is unknown: another machine may have served other releases.
    const previous = (target.down?.left ? [] : earlier).find(({ plan }) => !differsOnlyInDomains(plans[plan], live));
    if (previous !== undefined) return ok(previous);
    return refused(refusal('nothing-to-roll-back', `${name} has no earlier release.`, { remedy }));
  }

  const fits = (id: string): boolean => [id, id.replace(/^sha256:|^tx-/, '')].some((form) => form.startsWith(to));
  const matches = flips.filter(({ directory, build, revision, release }) =>
    [directory, build, revision, release].some(fits),
  );
  const [latest] = matches;
  if (latest === undefined) {
    return refused(refusal('release-not-retained', `No retained release of ${name} is ${to}.`, { remedy }));
  }
  if (matches.every(({ revision }) => revision === latest.revision)) return ok(latest);
  return refused(refusal('rollback-ambiguous', `${to} fits ${matches.length} releases of ${name}.`));
}

const placeOf = (plan: StaticPlan): Readonly<Record<string, string>> => ({
  link: plan.site.currentLink,
  'release root': plan.site.releaseRoot,
  route: plan.route === null ? 'none' : `${plan.route.name} in ${routeDriverOf(plan.route)}`,
});

/** One rename cannot move a site to another link or route, because the old one would keep serving. */
export function whyMoved(served: StaticPlan, next: StaticPlan): Refusal | null {
  const [from, to] = [placeOf(served), placeOf(next)];
  const part = Object.keys(from).find((name) => from[name] !== to[name]);
  if (part === undefined) return null;
  const reason = `The ${part} of ${served.target} is ${from[part]}; that of the release is ${to[part]}.`;
  const remedy = `Run idunn down ${served.target}, then idunn up ${served.target} --ref ${next.source.commit}`;
  return refusal('site-moved', reason, { remedy });
}

/** Refuses a rollback if something other than Idunn has moved the link, since the previous release is then unclear. */
export function whyLinkBarsRollback(target: TargetRecord, plan: StaticPlan, link: Evidence<SiteLink>): Refusal | null {
  const served = servedSite(target);
  if (served === null || served.unfinished !== undefined) return null;
  const why = whyLinkDiffers(served, plan, link);
  const remedy = `Put the link back, or deploy the commit that you want: idunn up ${target.target} --ref COMMIT`;
  return why === null ? null : refusal('site-link-unexpected', why, { remedy });
}

/** Returns `null` if the link was seen to point to the flip's directory. */
export function whyLinkDiffers({ directory }: SiteFlip, plan: StaticPlan, link: Evidence<SiteLink>): string | null {
  if (link.kind === 'unknown') return `${plan.site.currentLink} cannot be read: ${link.because}.`;
  const actual = link.kind === 'seen' ? link.value : null;
  if (actual?.kind === 'release' && actual.id === directory) return null;
  return `${describeLink(plan, actual)}, but the newest flip was to ${directory}.`;
}

/** Describes what is at the link's path. `null` means that nothing is there. */
export function describeLink({ site }: StaticPlan, link: SiteLink | null): string {
  if (link === null) return `${site.currentLink} is missing`;
  return link.kind === 'release' ? `${site.currentLink} names ${link.id}` : `${site.currentLink} is ${link.what}`;
}

/** Commands that need a process or a state. */
export const OF_PROCESS: ReadonlySet<string> = new Set(['restart', 'restore', 'scale', 'takeover']);

export const hasNoProcess = (target: string, command: string): Refusal =>
  refusal('not-a-service', `${target} is a static release, so ${command} has nothing to act on.`, {
    remedy: `idunn status shows what is served; idunn up ${target} and idunn rollback ${target} change it.`,
  });

export const kindChanged = (target: string, from: string, to: string): Refusal =>
  refusal('target-kind-changed', `${target} is up as ${from}, and its recipe now describes ${to}.`, {
    remedy: `Run idunn down ${target}, then idunn up ${target}.`,
  });
