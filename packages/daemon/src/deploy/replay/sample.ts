// Chooses a varied sample of requests from the access log, for a replay.

import { type FollowOrder, REPLAY_LIMIT } from '@idunn/authority';
import type { AccessRecord } from '@idunn/drivers';
import { isSkipped } from '@idunn/kernel/text';

export type SampledRequest = Extract<AccessRecord, { readonly path: string }> & {
  readonly method: 'GET' | 'HEAD';
  /** Only for a logged-in user's request. Nothing but the orders for the copy may take anything from it (S1). */
  readonly login?: { readonly query: string; readonly headers: Readonly<Record<string, string>> };
  readonly follow?: FollowOrder;
};

export const SAMPLE_LIMITS = {
  requests: REPLAY_LIMIT,
  /** The most requests for paths that differ only in an id, or for files of one type in one directory. */
  ofOneShape: 10,
  /** A slower or larger response is a stream, a long poll or a download. */
  durationMs: 5_000,
  bytes: 8 * 1_048_576,
  /** Further segments of a path do not count for its shape. */
  segments: 8,
} as const;

/** The router cuts a path at this length. */
const CUT_PATH = 1_024;
const ID = /^\d+(?:\.\w+)?$|^\d+-|^[\da-f-]{8,}$/i;
const ASSET = /\.(?:[cm]?js|css|map|png|jpe?g|gif|svg|webp|avif|ico|woff2?|ttf|mp[34]|webm|pdf)$/i;

/** The pages that were answered well, by website, host and path: the best visit, the count and the latest time. */
export type VisitedPages = Map<string, { visit: SampledRequest; count: number; lastMs: number }>;

/** Adds the next part of an access log to `pages`. Keeping all records instead would cost more than reading them. */
export function countVisits(log: readonly AccessRecord[], pages: VisitedPages = new Map()): VisitedPages {
  for (const visit of log.filter(wentWell)) {
    const key = `${visit.website ?? ''} ${visit.host}${visit.path}`;
    const page = pages.get(key) ?? { visit, count: 0 };
    // Prefer a visit that got the page to a redirect, such as to a login, and a GET to a HEAD.
    const best = visitScore(visit) >= visitScore(page.visit) ? visit : page.visit;
    pages.set(key, { visit: best, count: page.count + 1, lastMs: visit.atMs });
  }
  return pages;
}

/**
 * Chooses pages that are as varied as possible. Every prefix of the result is varied too. The websites take turns, so
 * that a busy one does not crowd out a quiet one.
 */
export function chooseSample(pages: VisitedPages, skipped: readonly string[]): readonly SampledRequest[] {
  const shaped = [...pages.values()]
    .filter(({ visit }) => !isSkipped(skipped, visit.path))
    .toSorted((a, b) => visitScore(b.visit) - visitScore(a.visit) || b.count - a.count || b.lastMs - a.lastMs)
    .map(({ visit }) => ({ visit, shape: [visit.website ?? '', ...shapeOfPath(visit.path)] }));
  return interleaveBranches(shaped, 0).slice(0, SAMPLE_LIMITS.requests);
}

/** Whether the log has all that is needed to send the request again. */
export function isRepeatable(record: AccessRecord): record is SampledRequest {
  if (!('path' in record) || (record.method !== 'GET' && record.method !== 'HEAD')) return false;
  return record.path.length < CUT_PATH && /^\/[!-~]*$/.test(record.path);
}

function wentWell(record: AccessRecord): record is SampledRequest {
  if (!isRepeatable(record)) return false;
  const { status, bytes, durationMs } = record;
  return status >= 200 && status < 400 && bytes <= SAMPLE_LIMITS.bytes && durationMs <= SAMPLE_LIMITS.durationMs;
}

export const isRedirect = (status: number): boolean => status >= 300 && status < 400 && status !== 304;

const visitScore = ({ status, method }: SampledRequest): number =>
  (isRedirect(status) ? 0 : 2) + (method === 'GET' ? 1 : 0);

/** Whether the path names a script, a style, an image, a font or a download. */
export const isAsset = (path: string): boolean => ASSET.test(path);

/** The segments of a path, with `*` for an id or a token. */
export const shapeOfPath = (path: string): readonly string[] => path.split('/', SAMPLE_LIMITS.segments).map(shapeOf);

const shapeOf = (segment: string): string =>
  ASSET.exec(segment)?.[0] ?? (ID.test(segment) || looksLikeToken(segment) ? '*' : segment);

/** Interleaves the branches of the path tree at each level, so that `/about` comes before a blog's second post. */
function interleaveBranches(
  pages: readonly { visit: SampledRequest; shape: readonly string[] }[],
  depth: number,
): readonly SampledRequest[] {
  const branches = [...Map.groupBy(pages, ({ shape }) => shape[depth])].map(([segment, below]) =>
    segment === undefined
      ? below.slice(0, SAMPLE_LIMITS.ofOneShape).map(({ visit }) => visit)
      : interleaveBranches(below, depth + 1),
  );
  const ranked = branches.flatMap((visits) =>
    visits.slice(0, SAMPLE_LIMITS.requests).map((visit, turn) => ({ visit, turn })),
  );
  return ranked.toSorted((a, b) => a.turn - b.turn).map(({ visit }) => visit);
}

/** An e-mail address, a UUID, or a long segment that does not consist of words and numbers. */
function looksLikeToken(whole: string): boolean {
  const segment = whole.replace(ASSET, '');
  if (/@.+\.|%40|^[\da-f-]{32,}$/i.test(segment)) return true;
  const isWord = (part: string): boolean => /^(?:[A-Z]?[a-z]{1,19}\d{0,2}|[A-Z]{1,5}|\d{1,11}|)$/.test(part);
  return segment.length >= 12 && !segment.split(/[-_.]|%[\dA-F]{2}/).every(isWord);
}
