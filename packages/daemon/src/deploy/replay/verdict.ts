// Judges the responses of a replay: whether the new version breaks a page that the old one serves.

import type { ReplayedPage, ReplaySummary } from '@idunn/authority';
import { type Outcome, ok, refusal, refused } from '@idunn/kernel';
import { MARKS, replayNote } from '@idunn/kernel/messages';
import { maskPath, outputMask, patternFor, requestText } from './mask.ts';
import { isRedirect, type SampledRequest } from './sample.ts';

/** One request, with the new version's response and, if it was asked, the old one's. */
export interface PageComparison {
  readonly visit: SampledRequest;
  readonly candidate: ReplayedPage;
  readonly live?: ReplayedPage | undefined;
}

const NAMED_PAGES = 5;
/** A page must fail this often to count. It gets fewer tries only if the time has run out. */
const LEAST_TRIES = 2;
const LOGIN = /log[-_]?[io]n|sign[-_]?in|auth|sso|session/i;
/** How the common runtimes say that a host cannot be found or reached. */
const NO_NETWORK = [
  /ENOTFOUND|EAI_AGAIN|getaddrinfo|name resolution|Name or service not known|UnknownHost/i,
  /E(?:NET|HOST)UNREACH|ECONNREFUSED|fetch failed|network is unreachable|connection refused|dial (?:tcp|udp)/i,
];

export const notTried = (because: string): ReplaySummary => ({
  note: MARKS.notReplayed + because,
  warnings: [],
});

/**
 * Whether a page failed for lack of a network. An attempt to connect is not enough, because error trackers make one.
 */
export const lacksNetwork = ({ neededNetwork, status, output }: ReplayedPage): boolean =>
  neededNetwork && ((status ?? 0) > 500 || NO_NETWORK.some((words) => words.test(output.join('\n'))));

/** Whether the old version must be asked for the page. */
export const isSuspect = ({ fault, tries }: ReplayedPage): boolean => fault !== null && tries >= LEAST_TRIES;

function classifyPage({ visit, candidate, live }: PageComparison) {
  const { fault, status, location, tries } = candidate;
  if (tries === 0) return 'unreached';
  if (fault === null) {
    if (tries > 1) return 'flaky';
    if (isRedirect(status ?? 0))
      return isRedirect(visit.status) && !LOGIN.test(location ?? '') ? 'tried' : 'turnedAway';
    return (status ?? 0) < 400 ? 'tried' : 'turnedAway';
  }
  if (live !== undefined && live.fault !== null) return 'alike';
  if (live === undefined || live.tries < LEAST_TRIES) return 'unsure';
  return lacksNetwork(candidate) ? 'offline' : 'broken';
}

/** Decides whether the new version breaks a page. `whyNoLive` says why the old version gave no responses. */
export function judgeReplay(
  comparisons: readonly PageComparison[],
  { target, stops, whyNoLive }: { readonly target: string; readonly stops: boolean; readonly whyNoLive?: string },
): Outcome<ReplaySummary> {
  const byFinding = Object.groupBy(comparisons, classifyPage);
  const { tried = [], flaky = [], turnedAway = [], alike = [], unsure = [], offline = [], broken = [] } = byFinding;
  const listPages = (pages: readonly PageComparison[]): string => {
    const more = pages.length > NAMED_PAGES ? [`and ${pages.length - NAMED_PAGES} more`] : [];
    return [...pages.slice(0, NAMED_PAGES).map(describe), ...more].join(', ');
  };
  const doubt = (pages: readonly PageComparison[], because: string): string[] =>
    pages.length === 0 ? [] : [`On the copy, ${listPages(pages)}. ${because}`];
  const warnings = [
    ...doubt(offline, 'That may be only because a copy has no network. The live version needs none there.'),
    ...doubt(unsure, `The live version was not compared: ${whyNoLive ?? 'a replay is limited in time and pages'}.`),
  ];

  const count = tried.length + broken.length;
  const [first] = broken;
  if (first !== undefined) {
    const reason = `On a copy, the new version fails where the live version works: ${listPages(broken)}.`;
    const shown = broken.find(({ candidate }) => candidate.output.length > 0) ?? first;
    const paths = comparisons.map(({ visit }) => visit.path);
    const lastLines = shown.candidate.output.map(outputMask([shown.visit.path], paths));
    const page = maskPath(shown.visit.path);
    const hint = whereToFind(shown.visit, target);
    const suggested = new Set(broken.map(({ visit }) => patternFor(visit.path) ?? '/THE-PATH'));
    const skipped = [...suggested].slice(0, NAMED_PAGES);
    const patterns = skipped.map((pattern) => JSON.stringify(pattern)).join(', ');
    const remedy =
      `Fix the page and deploy again. To deploy anyway, add skip_paths = [${patterns}] ` +
      `under [rehearsal] in the binding of ${target}.${hint}`;
    const pages = broken.map(describe);
    const { website } = shown.visit;
    const detail = {
      page,
      ...(website !== undefined && { website }),
      status: shown.candidate.status,
      ...(pages.length > NAMED_PAGES && { pages }),
      lastLines,
    };
    const requests = { tried: count, failed: broken.length };
    if (stops) return refused(refusal('rehearsal-failed', reason, { remedy, detail: { ...detail, requests } }));
    const advice = `To stop such a deployment, set replay = "stop" under [rehearsal] in the binding.${hint}`;
    warnings.unshift([reason, ...lastLines.map((line) => `  | ${line.slice(0, 400)}`), advice].join('\n'));
  }

  const counted = (pages: readonly PageComparison[], what: string): string[] =>
    pages[0] ? [`${pages.length} ${what}`] : [];
  const others = [
    ...counted(turnedAway, 'needed a login, a query or data that the copy lacks'),
    ...counted(alike, 'failed there with the live version too'),
    ...counted(byFinding.unreached ?? [], 'were for a website that did not run there, or found no time'),
    ...counted(flaky, 'failed only at times'),
    ...counted([...offline, ...unsure], 'failed for an unknown cause'),
  ].join(', ');
  const rest = { warnings, ...(alike.length > 0 && { hasFailedAlike: true as const }) };
  if (count === 0) return ok({ ...notTried(`on the copy, ${others || 'none was answered'}`), ...rest });
  const note = replayNote(count, broken.length);
  return ok({ note: others === '' ? note : `${note} (not tried: ${others})`, ...rest, tried: count });
}

/** Says where to find a masked path: in the access log, for those who may read it. */
const whereToFind = ({ path, atMs }: SampledRequest, target: string): string =>
  maskPath(path) === path
    ? ''
    : ` For the whole path, see the request of ${new Date(atMs).toISOString()} in idunn logs ${target} --access.`;

function describe({ visit, candidate: { fault, status } }: PageComparison): string {
  const how = { error: `answered ${status}`, hang: 'hung', drop: 'dropped the connection' };
  return `${requestText(visit)} ${how[fault ?? 'error']}`;
}
