// The rule on public pages that the live version serves, and that vanish or all lead to one page in the new version.
import { maskPath, onWebsite, requestText } from '../mask.ts';
import { isServed } from './errors.ts';
import { LEAST_PATTERNS, lastingWay, lossesOf, type PageLoss, patternOf, publicDocuments } from './losses.ts';
import { type CopyObservations, type InspectionRule, listOf, type PageComparison, type RuleFinding } from './rule.ts';

/** A program may answer its health check while it still migrates or loads its routes. */
const PATIENCE_MS = { stop: 15_000, warning: 2_000 } as const;
/** These match whole words only, so neither `/authors` nor `/lessons` is a login. */
const LOGIN = /(?<![a-z])(?:log[-_]?[io]n|sign[-_]?in|o?auth(?:orize)?|sso|sessions?\/new)(?![a-z])/i;
const INSTALLER = /(?<![a-z])(?:install(?:er|ation)?|setup|wizard|onboard(?:ing)?)(?![a-z])/i;
/** What scanners look for: files, hidden folders, and the consoles of well-known software. */
const PROBE = /\.[a-z]|\/(?:wp|wordpress|php|pma|cgi-bin|actuator|owa|console|server-status|telescope|_)/i;
/** Any other 4xx of a single page may come from the query that the access log lacks. */
const GONE = new Set([401, 403, 404, 410]);

interface LostPage {
  readonly page: PageComparison;
  readonly loss: PageLoss;
}

export const pages: InspectionRule = {
  name: 'pages',
  setting: 'compare',
  followsPages: true,
  suspicion(observed) {
    const losses = [...lossesOf(publicDocuments(observed))];
    const isNew = losses.some(([page, loss]) => !isUsual(observed, page, loss));
    return isNew ? { pages: losses.map(([page]) => page) } : null;
  },
  judge(observed) {
    const websites = Map.groupBy(publicDocuments(observed), ({ visit }) => visit.website);
    return { findings: [...websites].flatMap(([website, own]) => findingsOn(observed.target, website, own)) };
  },
};

/**
 * Whether the live version did the same in its own rehearsal. The log has no cookies, so it is full of pages that turn
 * the copy's visitor away. A page that is new in the log is usual if it leads to the known login.
 */
function isUsual({ remembered }: CopyObservations, page: PageComparison, loss: PageLoss): boolean {
  const way = lastingWay(loss);
  const earlier = remembered?.ways.get(patternOf(page));
  if (earlier !== undefined) return earlier.has(way);
  return way !== '404' && [...(remembered?.ways.values() ?? [])].some((ways) => ways.has(way));
}

function findingsOn(target: string, website: string | undefined, all: readonly PageComparison[]): RuleFinding[] {
  const merged = mergedOnLive(all);
  const lost = lostPages(lossesOf(all), merged);
  const lostSet = new Set(lost.map(({ page }) => page));
  const kept = all.filter((page) => !lostSet.has(page) && (isKept(page) || isServed(page.live)));

  // The app's own scripts call its API, and both change together. So only web pages count, as long as some are left.
  const keepsWebPages = kept.some((page) => isHtml(page.candidate) && isKept(page));
  const counts = ({ candidate, live }: PageComparison): boolean => !keepsWebPages || isHtml(live ?? candidate);
  const keptPatterns = new Set(kept.filter(counts).map(patternOf));
  // A single-page app or a catch-all page answers every path that a scanner tries. All of those are one page. But if
  // hardly any other page is left, they were the site: only those that no visitor would ask for are one page then.
  const hasOwnPages = keptPatterns.size >= LEAST_PATTERNS;
  function patternOnLive(page: PageComparison): string {
    const catchAll = page.live?.landing?.isShell ? 'shell' : merged.get(page.visit)?.way;
    return catchAll !== undefined && (hasOwnPages || PROBE.test(page.visit.path)) ? catchAll : patternOf(page);
  }
  const lostPatterns = new Set(
    [...lostSet]
      .filter(counts)
      .map(patternOnLive)
      .filter((one) => !keptPatterns.has(one)),
  );
  const isMost = lostPatterns.size >= LEAST_PATTERNS && lostPatterns.size > keptPatterns.size;

  const named = isMost ? lost : lost.filter(({ loss }) => loss.kind !== 'gone' || GONE.has(loss.status));
  if (named.length === 0) return [];
  const evidence = listOf([...new Set(named.map(describeLoss))]);
  const found = { pages: named.map(({ page }) => page) };
  if (!isMost) {
    const text = `On a copy, the new version no longer serves what the live version does: ${evidence}.`;
    return [{ ...found, severity: 'warning', text, patienceMs: PATIENCE_MS.warning }];
  }
  const share = `${lostSet.size} of ${lostSet.size + kept.length} public pages${onWebsite(website)}`;
  const finding: RuleFinding = {
    ...found,
    severity: 'stop',
    text: `On a copy, the new version has lost ${share} that the live version serves: ${evidence}.`,
    remedy:
      `Check that the new version of ${target} finds its data and its settings. ` +
      'An app that does not often shows its installer.',
    patienceMs: PATIENCE_MS.stop,
  };
  return [finding];
}

type MergedPages = ReadonlyMap<PageComparison['visit'], PageLoss>;

/** The requests that the live version answers with the same words as several others. */
function mergedOnLive(all: readonly PageComparison[]): MergedPages {
  const asLive = all.flatMap((page) => (page.live ? [{ ...page, candidate: page.live }] : []));
  const same = [...lossesOf(asLive)].filter(([, { kind }]) => kind === 'same');
  return new Map(same.map(([{ visit }, loss]) => [visit, loss] as const));
}

/** The pages that the live version serves and the new one does not. A page that has only moved is not lost. */
function lostPages(losses: ReadonlyMap<PageComparison, PageLoss>, merged: MergedPages): readonly LostPage[] {
  const changed = [...losses]
    .filter(([page, { kind }]) => isServed(page.live) && !(kind === 'same' && merged.has(page.visit)))
    .map(([page, loss]) => ({ page, loss }));
  return [...Map.groupBy(changed, ({ loss }) => loss.way).values()].flatMap((alike) => {
    const areMany = new Set(alike.map(({ page }) => patternOf(page))).size >= LEAST_PATTERNS;
    return alike.filter(({ page, loss }) => {
      if (loss.kind === 'moved') return areMany || (isGate(loss.to) && !isGate(page.visit.path));
      return loss.kind !== 'same' || areMany;
    });
  });
}

const isGate = (path: string): boolean => LOGIN.test(path) || INSTALLER.test(path);

const isHtml = ({ mediaType }: PageComparison['candidate']): boolean => mediaType?.includes('html') === true;

/** Whether the new version has served the page. One that found no time to be followed has only its status. */
const isKept = ({ candidate: { fault, status } }: PageComparison): boolean =>
  fault === null && status !== null && status < 300;

function describeLoss({ page: { visit }, loss }: LostPage): string {
  const request = requestText(visit);
  switch (loss.kind) {
    case 'gone':
      return loss.to === undefined
        ? `${request} answered ${loss.status}`
        : `${request} led to ${maskPlace(loss.to)}, which answered ${loss.status}`;
    case 'moved':
      return `${request} led to ${maskPlace(loss.to)}`;
    case 'loop':
      return `${request} redirected without end`;
    case 'same':
      return `${request} showed the same page as the others`;
  }
}

const maskPlace = (place: string): string => place.replace(/(?<=^|^https?:\/\/[^/]+)\/.*/, maskPath);
