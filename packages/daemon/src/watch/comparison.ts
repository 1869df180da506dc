import { hasRisen } from '@idunn/authority';
import type { AccessRecord } from '@idunn/drivers';
import { maskPath } from '../replay/mask.ts';
import { shapeOfPath } from '../replay/sample.ts';

export type LoggedRequest = Extract<AccessRecord, { readonly path: string }>;

/** Fewer requests before the switch, or after it, prove nothing. */
const LEAST = { before: 5, ofPageBefore: 3, after: 10 } as const;
/** How far the share of errors must rise. Many pages are compared, so chance favours one of them sooner. */
const RISE = { service: 0.05, page: 0.25 } as const;
const LIMITS = { groups: 2_000, clients: 64 } as const;
/** The log's status for a client that left. After this wait the page counts as hung. */
const LEFT = { status: 499, afterMs: 10_000 } as const;
const SERVICE = '';

interface Count {
  bad: number;
  of: number;
  /** Errors by client. */
  readonly clients: Map<string, number>;
}

export type WatchFinding =
  | {
      readonly kind: 'rise';
      readonly says: string;
      readonly group: string;
      readonly errors: number;
      readonly isOneClient: boolean;
    }
  | { readonly kind: 'no-rise' | 'too-few'; readonly says: string };

/** Compares a new version's errors with those of the version before: overall, by first path segment, and by page. */
export class ErrorComparison {
  readonly #before = new Map<string, Count>();
  #after = new Map<string, Count>();
  /** The counts before the last reset. They are reported, but not judged. */
  #earlier = new Map<string, Count>();
  /** More visits to a page that already failed are not the new version's fault. */
  readonly #broken: ReadonlySet<string>;

  constructor(before: readonly LoggedRequest[]) {
    const pages = [...Map.groupBy(before.filter(isJudged), pageOf)];
    this.#broken = new Set(pages.flatMap(([page, all]) => (all.filter(isBad).length * 2 > all.length ? [page] : [])));
    for (const request of before) this.#count(this.#before, request);
  }

  /** Why nothing can be compared, or `null`. */
  get whyNoBasis(): string | null {
    const { of = 0 } = this.#before.get(SERVICE) ?? {};
    return of < LEAST.before ? `the version before had too few requests to compare (${of})` : null;
  }

  add(request: LoggedRequest): void {
    this.#count(this.#after, request);
  }

  /** From now on, judges only later requests. */
  reset(): void {
    this.#earlier = this.#after;
    this.#after = new Map();
  }

  /** Whether a group that had a rise has since answered as well as before. */
  hasRecovered(group: string): boolean {
    const [now = noCount(), before = noCount()] = [this.#after.get(group), this.#before.get(group)];
    return now.of >= LEAST.ofPageBefore && now.bad / now.of <= before.bad / before.of + RISE.page;
  }

  judge(): WatchFinding {
    const rises = [...this.#after].flatMap(([group, now]) => {
      const before = this.#before.get(group);
      if (before === undefined || before.of < LEAST.ofPageBefore) return [];
      const rise = group === SERVICE ? RISE.service : RISE.page;
      if (!hasRisen(now, before, rise)) return [];
      const most = Math.max(...now.clients.values());
      const isOneClient = most * 2 > now.bad && !hasRisen({ bad: now.bad - most, of: now.of - most }, before, rise);
      const { bad = 0, of = 0 } = this.#earlier.get(group) ?? {};
      const says = sentence(group, { ...now, bad: now.bad + bad, of: now.of + of }, before);
      return [{ group, isOneClient, errors: now.bad, says }];
    });
    // A rise among several clients comes first, and then the narrowest group.
    const [found] = rises.toSorted((a, b) => +a.isOneClient - +b.isOneClient || depthOf(b.group) - depthOf(a.group));
    if (found !== undefined) return { kind: 'rise', ...found };
    const [now = noCount(), before = noCount()] = [this.#after.get(SERVICE), this.#before.get(SERVICE)];
    if (now.of < LEAST.after) return { kind: 'too-few', says: `the new version had too few requests (${now.of})` };
    const says = sentence(SERVICE, now, before);
    const isDoubtful = now.bad / now.of > before.bad / before.of + RISE.page;
    return isDoubtful ? { kind: 'too-few', says: `${says}; that may be chance` } : { kind: 'no-rise', says };
  }

  #count(counts: Map<string, Count>, request: LoggedRequest): void {
    const page = pageOf(request);
    if (!isJudged(request) || this.#broken.has(page)) return;
    const [method, first, second] = page.split('/');
    for (const group of new Set([SERVICE, second === undefined ? page : `${method}/${first}/…`, page])) {
      const count = counts.get(group) ?? noCount();
      if (counts.size < LIMITS.groups) counts.set(group, count);
      count.of += 1;
      if (!isBad(request)) continue;
      count.bad += 1;
      const errors = count.clients.get(request.client) ?? 0;
      if (errors > 0 || count.clients.size < LIMITS.clients) count.clients.set(request.client, errors + 1);
    }
  }
}

const noCount = (): Count => ({ bad: 0, of: 0, clients: new Map() });
const pageOf = ({ method, path }: LoggedRequest): string => `${method} ${shapeOfPath(path).join('/')}`;
const depthOf = (group: string): number => (group === SERVICE ? 0 : group.endsWith('…') ? 1 : 2);
const isBad = ({ status, durationMs }: LoggedRequest): boolean =>
  status >= 500 || (status === LEFT.status && durationMs >= LEFT.afterMs);
/** As in a rollout, a 4xx says nothing about the build. */
const isJudged = (request: LoggedRequest): boolean => request.status < 400 || isBad(request);

function sentence(group: string, now: Count, before: Count): string {
  const requests = group === SERVICE ? 'requests' : `requests for ${group.replace(/(?<= ).*/, maskPath).slice(0, 200)}`;
  return `${now.bad} of ${now.of} ${requests} failed, and ${before.bad} of ${before.of} before the deployment`;
}
