// The rule on public pages that answer 5xx, hang or drop the connection, where the live version serves them.
import type { ReplayedPage } from '@idunn/authority';
import { maskPath, outputMask, patternFor, requestText } from '../mask.ts';
import { isRedirect, type SampledRequest } from '../sample.ts';
import { type CopyObservations, type InspectionRule, listOf, type PageComparison, type RuleFinding } from './rule.ts';

const NAMED_PATTERNS = 5;
/** A page must fail this often to count. It gets fewer tries only if the time has run out. */
export const LEAST_TRIES = 2;
export const LOGIN = /log[-_]?[io]n|sign[-_]?in|auth|sso|session/i;
const SCRIPT_OR_STYLE = /\.(?:[cm]?js|css|map)$/i;
/** How the common runtimes say that a host cannot be found or reached. */
const NO_NETWORK = [
  /ENOTFOUND|EAI_AGAIN|getaddrinfo|name resolution|Name or service not known|UnknownHost/i,
  /E(?:NET|HOST)UNREACH|ECONNREFUSED|fetch failed|network is unreachable|connection refused|dial (?:tcp|udp)/i,
];

export const mentionsNetwork = (output: readonly string[]): boolean =>
  NO_NETWORK.some((words) => words.test(output.join('\n')));

/**
 * Whether a page failed for lack of a network. An attempt to connect is not enough, because error trackers make one.
 */
export const lacksNetwork = ({ neededNetwork, status, output }: ReplayedPage): boolean =>
  neededNetwork && ((status ?? 0) > 500 || mentionsNetwork(output));

/** Whether the old version must be asked for the page. */
export const isSuspect = ({ fault, tries }: ReplayedPage): boolean => fault !== null && tries >= LEAST_TRIES;

/** Whether the version answered with the page itself. */
export const isServed = (page: ReplayedPage | undefined): boolean =>
  page?.landing !== undefined && page.landing.to === undefined && page.landing.status < 300;

export type PageClass =
  'tried' | 'vanished' | 'outdated' | 'unreached' | 'flaky' | 'turnedAway' | 'alike' | 'unsure' | 'offline' | 'broken';

export function classifyPage({ visit, candidate, live }: PageComparison): PageClass {
  const { fault, status, location, tries } = candidate;
  if (tries === 0) return 'unreached';
  if (fault === null) {
    if (tries > 1) return 'flaky';
    if (status === 404 && SCRIPT_OR_STYLE.test(visit.path)) return 'outdated';
    if (isServed(live)) return (candidate.landing?.status ?? status ?? 0) < 400 ? 'tried' : 'vanished';
    if (isRedirect(status ?? 0))
      return isRedirect(visit.status) && !LOGIN.test(location ?? '') ? 'tried' : 'turnedAway';
    return (status ?? 0) < 400 ? 'tried' : 'turnedAway';
  }
  if (live !== undefined && live.fault !== null) return 'alike';
  if (live === undefined || live.tries < LEAST_TRIES) return 'unsure';
  return lacksNetwork(candidate) ? 'offline' : 'broken';
}

export const publicPages = ({ pages }: Pick<CopyObservations, 'pages'>): readonly PageComparison[] =>
  pages.filter(({ visit }) => visit.login === undefined);

export const errors: InspectionRule = {
  name: 'errors',
  setting: 'replay',
  suspicion(observed) {
    const pages = publicPages(observed).filter(({ candidate }) => isSuspect(candidate));
    return pages.length === 0 ? null : { pages };
  },
  judge(observed) {
    const { unsure = [], offline = [], broken = [] } = Object.groupBy(publicPages(observed), classifyPage);
    const doubt = (pages: readonly PageComparison[], because: string): RuleFinding[] =>
      pages.length === 0
        ? []
        : [{ severity: 'warning', text: `On the copy, ${listOf(pages.map(describeFault))}. ${because}`, pages }];
    const whyNoLive = observed.whyNoLive ?? 'a replay is limited in time and pages';
    return {
      findings: [
        ...brokenPages(observed, broken),
        ...doubt(offline, 'That may be only because a copy has no network. The live version needs none there.'),
        ...doubt(unsure, `The live version was not compared: ${whyNoLive}.`),
      ],
    };
  },
};

function brokenPages({ target, pages: all }: CopyObservations, broken: readonly PageComparison[]): RuleFinding[] {
  const shown = broken.find(({ candidate }) => candidate.output.length > 0) ?? broken[0];
  if (shown === undefined) return [];
  const pages = broken.map(describeFault);
  const paths = all.map(({ visit }) => visit.path);
  const suggested = new Set(broken.map(({ visit }) => patternFor(visit.path) ?? '/THE-PATH'));
  const patterns = [...suggested].slice(0, NAMED_PATTERNS).map((pattern) => JSON.stringify(pattern));
  const { path, website } = shown.visit;
  const finding: RuleFinding = {
    severity: 'stop',
    text: `On a copy, the new version fails where the live version works: ${listOf(pages)}.`,
    lastLines: shown.candidate.output.map(outputMask([path], paths)),
    remedy:
      `Fix the page and deploy again. To leave it out from now on, add skip_paths = [${patterns.join(', ')}] ` +
      `under [rehearsal] in the binding of ${target}.`,
    hint: whereToFind(shown.visit, target),
    detail: {
      page: maskPath(path),
      ...(website !== undefined && { website }),
      status: shown.candidate.status,
      // Scripts may rely on this field, also if the page has printed nothing.
      lastLines: [],
      ...(pages.length > NAMED_PATTERNS && { pages }),
    },
    pages: broken,
  };
  return [finding];
}

/** Says where to find a masked path: in the access log, for those who may read it. */
const whereToFind = ({ path, atMs }: SampledRequest, target: string): string | undefined =>
  maskPath(path) === path
    ? undefined
    : `For the whole path, see the request of ${new Date(atMs).toISOString()} in idunn logs ${target} --access.`;

export function describeFault({ visit, candidate: { fault, status } }: PageComparison): string {
  const how = { error: `answered ${status}`, hang: 'hung', drop: 'dropped the connection' };
  return `${requestText(visit)} ${how[fault ?? 'error']}`;
}
