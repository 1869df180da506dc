// Groups logged requests by page, and counts the errors of each page. Pure.

import type { AccessRecord } from '@idunn/drivers';
import { shapeOfPath } from '../replay/sample.ts';

export type LoggedRequest = Extract<AccessRecord, { readonly path: string }>;

/** A count of requests: `of` is the total, and `bad` is how many of them failed. */
export interface ErrorCount {
  readonly bad: number;
  readonly of: number;
}

/** The error counts by page. A key looks like `GET /orders/*`, or on a further website like `api:GET /orders/*`. */
export type PageCounts = ReadonlyMap<string, ErrorCount>;

/** The fewest requests from which a page is judged. */
export const LEAST_OF_PAGE = 3;
/** The status that the log gives a request whose client left. If the client waited `afterMs`, the page hung. */
const CLIENT_LEFT = { status: 499, afterMs: 10_000 } as const;

export const pageOf = ({ website, method, path }: LoggedRequest): string =>
  `${website === undefined ? '' : `${website}:`}${method} ${shapeOfPath(path).join('/')}`;

/** Splits a page's key into the part that names its website, which is empty for the first, and the rest. */
export function splitPage(page: string): readonly [website: string, request: string] {
  const [website = ''] = /^[^ :]+:/.exec(page) ?? [];
  return [website, page.slice(website.length)];
}

export const isBad = ({ status, durationMs }: LoggedRequest): boolean =>
  status >= 500 || (status === CLIENT_LEFT.status && durationMs >= CLIENT_LEFT.afterMs);

/** Whether a request counts in the comparison. As in a rollout, a 4xx says nothing about the build. */
export const isJudged = (request: LoggedRequest): boolean => request.status < 400 || isBad(request);

export const errorShare = ({ bad, of }: ErrorCount): number => (of === 0 ? 0 : bad / of);

export const mostlyFails = (count: ErrorCount): boolean => errorShare(count) > 0.5;

export function countPages(requests: readonly LoggedRequest[]): PageCounts {
  const pages = [...Map.groupBy(requests.filter(isJudged), pageOf)];
  return new Map(pages.map(([page, all]) => [page, { bad: all.filter(isBad).length, of: all.length }]));
}

/** Adds an older version's counts for each page that has too few newer requests, or no errors in either version. */
export function withOlderCounts(newer: PageCounts, older: PageCounts): PageCounts {
  const all = new Map(newer);
  for (const [page, count] of older) {
    const { bad = 0, of = 0 } = newer.get(page) ?? {};
    if (of < LEAST_OF_PAGE || bad + count.bad === 0) all.set(page, { bad: bad + count.bad, of: of + count.of });
  }
  return all;
}
