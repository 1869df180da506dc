// The rule on the pages that users see behind their login.
import type { ReplayedPage } from '@idunn/authority';
import { outputMask, patternFor, requestText } from '../mask.ts';
import { describeFault, isSuspect, LEAST_TRIES, lacksNetwork } from './errors.ts';
import { type CopyObservations, type InspectionRule, listOf, type PageComparison, type RuleFinding } from './rule.ts';

const NAMED_PATTERNS = 5;
/** A page has shrunk to almost nothing if at most `share` is left of `leastBytes` or more. */
const SHRUNK = { share: 0.1, leastBytes: 256 } as const;
/** The app may have compressed the response that the router measured, so a smaller loss is enough for a suspicion. */
const SUSPECT_SHARE = 0.4;
/** The replay reads no more of a body. */
const READ_BYTES = 1_048_576;
/** Two responses whose sizes differ by less are taken for the same page, with another time or nonce in it. */
const SAME_SIZE_SHARE = 0.02;

const isServed = ({ status, fault }: ReplayedPage): boolean =>
  fault === null && (status ?? 0) >= 200 && (status ?? 0) < 300;

/** Whether the page was served, and a request without the credentials got something else. */
function isBehindLogin(page: ReplayedPage): boolean {
  const { status, bytes = 0, withoutLogin } = page;
  if (!isServed(page) || withoutLogin === undefined) return false;
  return withoutLogin.status !== status || Math.abs(withoutLogin.bytes - bytes) > SAME_SIZE_SHARE * bytes;
}

/** Some apps answer 404 to a stranger, to hide that the page exists. */
const isTurnedAway = ({ status, fault }: ReplayedPage): boolean => fault === null && (status ?? 0) >= 300;

const hasShrunk = (page: ReplayedPage, fromBytes: number, share: number): boolean =>
  isServed(page) && fromBytes >= SHRUNK.leastBytes && (page.bytes ?? fromBytes) <= share * fromBytes;

const loggedInPages = ({ pages }: CopyObservations): readonly PageComparison[] =>
  pages.filter(({ visit, candidate }) => visit.login !== undefined && candidate.tries > 0);

/** The pages that were turned away, if the new version has accepted no login at all. */
const lockedOut = (pages: readonly PageComparison[]): readonly PageComparison[] =>
  pages.some(({ candidate }) => isBehindLogin(candidate))
    ? []
    : pages.filter(({ candidate }) => isTurnedAway(candidate));

export const loggedIn: InspectionRule = {
  name: 'logged-in',
  setting: 'compare',
  suspicion(observed) {
    const all = loggedInPages(observed);
    const looksWorse = ({ visit, candidate }: PageComparison): boolean =>
      isSuspect(candidate) || hasShrunk(candidate, Math.min(visit.bytes, READ_BYTES), SUSPECT_SHARE);
    const pages = [...all.filter(looksWorse), ...lockedOut(all)];
    return pages.length === 0 ? null : { pages };
  },
  judge(observed) {
    const pages = loggedInPages(observed);
    const failing = pages.filter(({ candidate }) => isSuspect(candidate));
    // What the live version fails too, or turns away, says nothing about the new one.
    const worse = failing.filter(({ live }) => live !== undefined && isServed(live) && live.tries >= LEAST_TRIES);
    const { offline = [], broken = [] } = Object.groupBy(worse, ({ candidate }) =>
      lacksNetwork(candidate) ? 'offline' : 'broken',
    );
    const unsure = failing.filter(
      ({ live }) => live === undefined || (live.fault === null && live.tries < LEAST_TRIES),
    );
    const loggedOut = lockedOut(pages).filter(({ live }) => live !== undefined && isBehindLogin(live));
    const shrunk = pages.filter(
      ({ candidate, live }) => live && isServed(live) && hasShrunk(candidate, live.bytes ?? 0, SHRUNK.share),
    );
    const whyNoLive = observed.whyNoLive ?? 'a replay is limited in time and pages';
    const findings = [
      ...brokenPages(observed, broken),
      ...warning(
        offline,
        describe,
        (list) => `On the copy, behind the login, ${list}. That may be only because a copy has no network.`,
      ),
      ...warning(
        unsure,
        describe,
        (list) => `On the copy, behind the login, ${list}. The live version was not compared: ${whyNoLive}.`,
      ),
      ...warning(
        loggedOut,
        describe,
        (list) =>
          `The new version logs everybody out: on a copy, ${list}. The live version accepts the same logins there.`,
      ),
      ...warning(
        shrunk,
        describeSize,
        (list) => `On a copy, pages behind the login shrank to almost nothing: ${list}.`,
      ),
    ];
    return { findings, covered: covered(observed, [...worse, ...loggedOut, ...shrunk]) };
  },
};

function covered(observed: CopyObservations, worse: readonly PageComparison[]): string {
  const pages = loggedInPages(observed);
  const tried = pages.filter((page) => isBehindLogin(page.candidate) || worse.includes(page));
  const { size } = new Set(tried.map(({ visit: { host, path } }) => host + path));
  if (size > 0) return `tried ${size} ${size === 1 ? 'page' : 'pages'} behind a login`;
  if (pages.length === 0 && observed.hasLogins === true)
    return 'nothing was tried behind a login, because its website did not run on the copy or found no time';
  return pages.some(({ candidate }) => !isServed(candidate))
    ? 'nothing was tried behind a login, because no recent login worked on the copy'
    : 'no login was at hand (use the app before the next deployment to supply one)';
}

function warning(
  pages: readonly PageComparison[],
  describePage: (page: PageComparison) => string,
  sentence: (list: string) => string,
): RuleFinding[] {
  return pages.length === 0 ? [] : [{ severity: 'warning', text: sentence(listed(pages, describePage)), pages }];
}

function brokenPages({ target, pages: all }: CopyObservations, broken: readonly PageComparison[]): RuleFinding[] {
  const shown = broken.find(({ candidate }) => candidate.output.length > 0) ?? broken[0];
  if (shown === undefined) return [];
  const suggested = new Set(broken.map(({ visit }) => JSON.stringify(patternFor(visit.path) ?? '/THE-PATH')));
  const patterns = [...suggested].slice(0, NAMED_PATTERNS).join(', ');
  // The machine has hidden the credentials. This hides the tokens in paths.
  const mask = outputMask(
    [shown.visit.path],
    all.map(({ visit }) => visit.path),
  );
  const list = listed(broken, describe);
  const finding: RuleFinding = {
    severity: 'stop',
    text: `On a copy, the new version fails behind the login, where the live version works: ${list}.`,
    lastLines: shown.candidate.output.map(mask),
    remedy:
      `Fix the page and deploy again. To leave it out from now on, add skip_paths = [${patterns}] ` +
      `under [rehearsal] in the binding of ${target}.`,
    pages: broken,
  };
  return [finding];
}

/** Several clients may have asked for the same page. */
const listed = (pages: readonly PageComparison[], describePage: (page: PageComparison) => string): string =>
  listOf([...new Set(pages.map(describePage))]);

function describe(page: PageComparison): string {
  const { fault, status } = page.candidate;
  const isErrorPage = fault === 'error' && (status ?? 0) < 500;
  return isErrorPage ? `${requestText(page.visit)} showed an error page` : describeFault(page);
}

const describeSize = ({ visit, candidate, live }: PageComparison): string =>
  `${requestText(visit)} from ${live?.bytes} to ${candidate.bytes} bytes`;
