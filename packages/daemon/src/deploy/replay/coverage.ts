// Says how many of the replayed requests show anything about the new version. Pure.
import { MARKS, replayNote } from '@idunn/kernel/messages';
import { classifyPage, publicPages } from './rules/errors.ts';
import { patternOf } from './rules/losses.ts';
import type { CopyObservations, PageComparison } from './rules/rule.ts';

export interface ReplayCoverage {
  /** The first clause of the summary. Empty for a service without a website. */
  readonly text: string;
  readonly tried: number;
  readonly failed: number;
  /** Both versions failed a page. */
  readonly hasFailedAlike: boolean;
}

/** Counts the public pages. `whyNoRequests` is empty if the service has no website. */
export function coverageOf(observed: CopyObservations, whyNoRequests?: string): ReplayCoverage {
  const loggedIn = observed.pages.filter(({ visit, candidate }) => visit.login && candidate.withoutLogin);
  // The access log has the requests of logged-in users too. Those count where their pattern was tried with a login.
  const isTriedWithLogin = (page: PageComparison): boolean =>
    classifyPage(page) === 'turnedAway' && loggedIn.some((one) => patternOf(one) === patternOf(page));
  const byClass = Object.groupBy(
    publicPages(observed).filter((page) => !isTriedWithLogin(page)),
    classifyPage,
  );
  const { tried = [], flaky = [], turnedAway = [], alike = [], unsure = [], offline = [], broken = [] } = byClass;
  const failed = broken.length + (byClass.vanished?.length ?? 0);
  const counts = { tried: tried.length + failed, failed, hasFailedAlike: alike.length > 0 };
  if (whyNoRequests !== undefined) return { ...counts, text: whyNoRequests && MARKS.notReplayed + whyNoRequests };

  const counted = (pages: readonly PageComparison[], what: string): string[] =>
    pages[0] ? [`${pages.length} ${what}`] : [];
  const others = [
    ...counted(turnedAway, 'needed a login, a query or data that the copy lacks'),
    ...counted(byClass.outdated ?? [], 'were scripts or styles of an earlier version'),
    ...counted(alike, 'failed there with the live version too'),
    ...counted(byClass.unreached ?? [], 'were for a website that did not run there, or found no time'),
    ...counted(flaky, 'failed only at times'),
    ...counted([...offline, ...unsure], 'failed for an unknown cause'),
  ].join(', ');
  // The rule on logins then says what was tried.
  const hasLogins = loggedIn.length > 0 || (others === '' && observed.pages.some(({ visit }) => visit.login));
  if (counts.tried === 0 && hasLogins) return { ...counts, text: '' };
  if (counts.tried === 0)
    return { ...counts, text: `${MARKS.notReplayed}on the copy, ${others || 'none was answered'}` };
  const note = replayNote(counts.tried, counts.failed);
  return { ...counts, text: others === '' ? note : `${note} (not tried: ${others})` };
}
