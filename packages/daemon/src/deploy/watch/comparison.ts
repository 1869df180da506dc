import { hasRisen } from '@idunn/authority';
import { maskPath, onWebsite } from '../replay/mask.ts';
import {
  type ErrorCount,
  errorShare,
  isBad,
  isJudged,
  LEAST_OF_PAGE,
  type LoggedRequest,
  mostlyFails,
  type PageCounts,
  pageOf,
  splitPage,
} from './pages.ts';

/** The fewest requests needed before and after the switch of versions. Fewer prove nothing. */
const LEAST = { before: 5, after: 10 } as const;
/**
 * How far the share of errors must rise. The bar is higher for a page, because one of many pages may rise by chance.
 */
const RISE = { website: 0.05, page: 0.25 } as const;
/** Another version counts as failing alike if it reaches this fraction of the rise, with at least this many errors. */
const ALIKE = { part: 0.6, errors: 5 } as const;
const LIMITS = { groups: 2_000, clients: 64, reported: 20 } as const;

interface Count {
  bad: number;
  of: number;
  /** How many errors the same pages would have had before. */
  expected: number;
  /** Errors by client. */
  readonly clients: Map<string, number>;
  lastFailure?: LoggedRequest;
}

/** A page, all pages with one first path segment, or a whole website, and the share of its requests that failed. */
export interface RisenGroup {
  readonly group: string;
  readonly share: number;
}

export interface Rise {
  readonly kind: 'rise';
  readonly says: string;
  readonly group: string;
  readonly errors: number;
  readonly isOneClient: boolean;
}

export type WatchFinding = Rise | { readonly kind: 'no-rise' | 'too-few'; readonly says: string };

/** Compares a new version's errors with those of good versions: by website, by first path segment, and by page. */
export class ErrorComparison {
  readonly #before = new Map<string, ErrorCount>();
  /** The earlier count of all websites together. */
  readonly #allBefore: ErrorCount;
  #after = new Map<string, Count>();
  /** The counts before the last reset. They are reported, but not judged. */
  #earlier = new Map<string, Count>();
  /** The pages that already failed before. More visits to them are not the new version's fault. */
  readonly #broken: Set<string>;

  /** `excused` lists further pages that an older version is known to fail. */
  constructor(before: PageCounts, excused: readonly string[] = []) {
    this.#broken = new Set(excused);
    for (const [page, count] of before) {
      if (mostlyFails(count)) this.#broken.add(page);
      if (this.#broken.has(page)) continue;
      for (const group of groupsOf(page)) {
        const { bad, of } = this.#beforeIn(group);
        this.#before.set(group, { bad: bad + count.bad, of: of + count.of });
      }
    }
    this.#allBefore = sumOfWebsites(this.#before);
  }

  /** Why nothing can be compared, or `null`. */
  get whyNoBasis(): string | null {
    const { of } = this.#allBefore;
    return of < LEAST.before ? `the version before had too few requests to compare (${of})` : null;
  }

  add(request: LoggedRequest): void {
    const page = pageOf(request);
    if (!isJudged(request) || this.#broken.has(page)) return;
    for (const group of groupsOf(page)) {
      const count = this.#after.get(group) ?? noCount();
      if (this.#after.size < LIMITS.groups || isWebsite(group)) this.#after.set(group, count);
      count.of += 1;
      count.expected += errorShare(this.#before.get(page) ?? this.#basisOf(group));
      if (!isBad(request)) continue;
      count.bad += 1;
      if (group === page) count.lastFailure = request;
      const errors = count.clients.get(request.client) ?? 0;
      if (errors > 0 || count.clients.size < LIMITS.clients) count.clients.set(request.client, errors + 1);
    }
  }

  /** From now on, judges only later requests. */
  reset(): void {
    this.#earlier = this.#after;
    this.#after = new Map();
  }

  /** Begins again, and leaves these pages out. */
  excuse(pages: readonly string[]): void {
    for (const page of pages) this.#broken.add(page);
    this.#after = new Map();
    this.reset();
  }

  /** Whether a group that had a rise has since answered as well as before. */
  hasRecovered(group: string): boolean {
    const now = this.#after.get(group) ?? noCount();
    return now.of >= LEAST_OF_PAGE && errorShare(now) <= errorShare(this.#beforeIn(group)) + RISE.page;
  }

  judge(): WatchFinding {
    // A rise among several clients comes first, and then the narrowest group.
    const [found] = this.#rises().sort(
      (a, b) => +a.isOneClient - +b.isOneClient || depthOf(b.group) - depthOf(a.group),
    );
    if (found !== undefined) return found;
    const all = sumOfWebsites(this.#after);
    if (all.of < LEAST.after) return { kind: 'too-few', says: `the new version had too few requests (${all.of})` };
    for (const [group, now] of [...this.#after].filter(([one]) => isWebsite(one))) {
      if (errorShare(now) > errorShare(this.#usual(group, now)) + RISE.page)
        return { kind: 'too-few', says: `${sentence(group, now, this.#beforeIn(group))}; that may be chance` };
    }
    return { kind: 'no-rise', says: sentence('', all, this.#allBefore) };
  }

  /** The narrowest groups that have a rise. */
  risenGroups(): RisenGroup[] {
    const groups = this.#rises().map(({ group }) => group);
    const wider = new Set(groups.flatMap((group) => [...groupsOf(group)].filter((one) => one !== group)));
    return groups
      .filter((group) => !wider.has(group))
      .slice(0, LIMITS.reported)
      .map((group) => ({ group, share: errorShare(this.#after.get(group) ?? noCount()) }));
  }

  /** Whether this version fails wherever another one did, and about as often. */
  failsLike(other: readonly RisenGroup[]): boolean {
    const isAlike = ({ group, share }: RisenGroup): boolean => {
      const now = this.#after.get(group) ?? noCount();
      const usual = this.#usual(group, now);
      const isAsOften = errorShare(now) - errorShare(usual) >= ALIKE.part * (share - errorShare(usual));
      return isAsOften && now.bad >= ALIKE.errors && hasRisen(now, usual, 0);
    };
    return other.length > 0 && other.every(isAlike);
  }

  /** One failed request of each page that has more errors than before, the worst page first. */
  failures(): LoggedRequest[] {
    const excess = ({ bad, expected }: Count): number => bad - expected;
    return [...this.#after.values()]
      .filter((count) => excess(count) > 0)
      .sort((a, b) => excess(b) - excess(a))
      .flatMap(({ lastFailure }) => lastFailure ?? [])
      .slice(0, LIMITS.reported);
  }

  /** The failures on pages that no good version was asked for. Empty if a known page has a rise, which settles it. */
  doubtfulFailures(): LoggedRequest[] {
    if (this.#rises().some(({ group, isOneClient }) => depthOf(group) === 2 && !isOneClient)) return [];
    return this.failures().filter((request) => !this.#before.has(pageOf(request)));
  }

  #rises(): Rise[] {
    return [...this.#after].flatMap(([group, now]): Rise[] => {
      const usual = this.#usual(group, now);
      const rise = isWebsite(group) ? RISE.website : RISE.page;
      if (usual.of < LEAST_OF_PAGE || !hasRisen(now, usual, rise)) return [];
      const most = Math.max(...now.clients.values());
      const isOneClient = most * 2 > now.bad && !hasRisen({ bad: now.bad - most, of: now.of - most }, usual, rise);
      const { bad = 0, of = 0 } = this.#earlier.get(group) ?? {};
      const says = sentence(group, { bad: now.bad + bad, of: now.of + of }, this.#beforeIn(group));
      return [{ kind: 'rise', group, isOneClient, errors: now.bad, says }];
    });
  }

  #beforeIn(group: string): ErrorCount {
    return this.#before.get(group) ?? { bad: 0, of: 0 };
  }

  /** What a group is compared with. A website that had almost no requests must do as well as all websites did. */
  #basisOf(group: string): ErrorCount {
    const own = this.#beforeIn(group);
    return isWebsite(group) && own.of < LEAST_OF_PAGE ? this.#allBefore : own;
  }

  /** The earlier count, weighted by today's mix of pages. More visits to an unreliable page are then no rise. */
  #usual(group: string, now: Count): ErrorCount {
    const { bad, of } = this.#basisOf(group);
    return { bad: Math.max(bad, (of * now.expected) / Math.max(1, now.of)), of };
  }
}

const noCount = (): Count => ({ bad: 0, of: 0, expected: 0, clients: new Map() });
const isWebsite = (group: string): boolean => splitPage(group)[1] === '';
const depthOf = (group: string): number => (isWebsite(group) ? 0 : group.endsWith('…') ? 1 : 2);

function sumOfWebsites(groups: ReadonlyMap<string, ErrorCount>): ErrorCount {
  const websites = [...groups].filter(([group]) => isWebsite(group));
  return websites.reduce((sum, [, { bad, of }]) => ({ bad: sum.bad + bad, of: sum.of + of }), { bad: 0, of: 0 });
}

function groupsOf(page: string): ReadonlySet<string> {
  const [method, first, second] = page.split('/');
  return new Set([splitPage(page)[0], second === undefined ? page : `${method}/${first}/…`, page]);
}

function sentence(group: string, now: ErrorCount, before: ErrorCount): string {
  const [website, pages] = splitPage(group);
  const which = pages === '' ? '' : ` for ${pages.replace(/(?<= ).*/, maskPath).slice(0, 200)}`;
  const requests = `requests${which}${onWebsite(website.slice(0, -1))}`;
  return `${now.bad} of ${now.of} ${requests} failed, and ${before.bad} of ${before.of} before the deployment`;
}
