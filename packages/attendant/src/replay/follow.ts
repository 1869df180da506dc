// Does what a browser does with a page's response: it follows redirects within the site, and loads scripts and styles.
import type { PageAsset } from '@idunn/kernel/text';
import type { PageRequest } from './ask.ts';
import { isWebPage, type PageContent, type Summary, summarize } from './content.ts';
import { furtherRequest, isOfSite, reportedPath, urlOf, withCookies } from './site.ts';

export const FOLLOW_LIMITS = {
  redirects: 10,
  /** How many different assets are fetched for all pages of a website. Further ones count as present. */
  assets: 150,
  reportedAssets: 8,
} as const;

const ACCEPT = { page: 'text/html,*/*;q=0.8', script: '*/*', style: 'text/css,*/*;q=0.1' } as const;
const REDIRECTS = new Set([301, 302, 303, 307, 308]);

/** A response without its body, which is too large to keep for every page. */
export interface PageAnswer {
  readonly status: number;
  readonly location: string | undefined;
  readonly cookies: readonly string[];
  readonly isWebPage: boolean;
  /** Only for a successful `GET` of a page. */
  readonly summary: Summary | null;
}

/** Sends one request. Returns `null` if the response shows nothing, as after a hang or for lack of a network. */
export type Fetch = (
  request: PageRequest,
) => Promise<{ readonly status: number; readonly content: PageContent } | null>;

interface MissingAsset {
  readonly kind: PageAsset['kind'];
  readonly path: string;
  readonly status: number;
}

/** See `landingSchema` and `pageAssetsSchema`. */
export interface FollowedPage {
  readonly landing?: { status: number; to?: string; loops?: true; digest?: string; isShell?: true };
  readonly assets?: { present: Record<PageAsset['kind'], number>; missing: readonly MissingAsset[] };
}

export const isSuccess = (status: number): boolean => status >= 200 && status < 300;

export function answerOf(request: PageRequest, status: number, content: PageContent, as: 'page' | 'asset'): PageAnswer {
  const hasSummary = as === 'page' && request.method === 'GET' && isSuccess(status);
  return {
    status,
    location: REDIRECTS.has(status) ? content.headers.location : undefined,
    cookies: content.headers['set-cookie'] ?? [],
    isWebPage: isWebPage(content),
    summary: hasSummary ? summarize(content, urlOf(request)) : null,
  };
}

/** Follows pages at one moment. It asks for each asset once, however many pages name it. */
export class PageFollower {
  readonly #assets = new Map<string, number | null>();

  async follow(page: PageRequest, first: PageAnswer, fetch: Fetch): Promise<FollowedPage> {
    // A redirect could lead a logged-in user's request to a page that logs out.
    if (page.isPrivate) return this.#assetsOf(page, first, fetch);
    const end = await walk(page, first, 'page', fetch);
    if (end === null) return {};
    const { request, answer, to, loops } = end;
    const landing = {
      status: answer.status,
      ...(to && { to: reportedPath(page, to) }),
      ...(loops && { loops }),
      ...(answer.summary && { digest: answer.summary.digest }),
      ...(answer.summary?.isShell === true && { isShell: true as const }),
    };
    return { landing, ...(await this.#assetsOf(request, answer, fetch)) };
  }

  async #assetsOf(page: PageRequest, { summary, cookies }: PageAnswer, fetch: Fetch): Promise<FollowedPage> {
    if (!summary?.assets) return {};
    const present = { script: 0, style: 0 };
    const missing: MissingAsset[] = [];
    for (const { kind, url } of summary.assets.filter((asset) => isOfSite(page, asset.url))) {
      const request = furtherRequest(withCookies(page, cookies), url, ACCEPT[kind]);
      const key = `${page.isPrivate === true} ${url.href}`;
      if (request !== null && !this.#assets.has(key) && this.#assets.size < FOLLOW_LIMITS.assets)
        this.#assets.set(key, await statusIfMissing(request, fetch));
      const status = this.#assets.get(key) ?? null;
      if (status === null) present[kind]++;
      else missing.push({ kind, path: reportedPath(page, url), status });
    }
    return { assets: { present, missing: missing.slice(0, FOLLOW_LIMITS.reportedAssets) } };
  }
}

interface WalkEnd {
  readonly request: PageRequest;
  readonly answer: PageAnswer;
  readonly to: URL | null;
  readonly loops?: true;
}

/** Follows the redirects that begin with `first`. Returns `null` if one of the responses showed nothing. */
async function walk(
  start: PageRequest,
  first: PageAnswer,
  as: 'page' | 'asset',
  fetch: Fetch,
): Promise<WalkEnd | null> {
  let end: WalkEnd = { request: start, answer: first, to: null };
  for (let redirects = 0; end.answer.location !== undefined; redirects++) {
    if (redirects === FOLLOW_LIMITS.redirects) return { ...end, loops: true };
    const to = URL.parse(end.answer.location, urlOf(end.request).href);
    const accept = as === 'page' ? ACCEPT.page : ACCEPT.script;
    const request = to && furtherRequest(withCookies(end.request, end.answer.cookies), to, accept);
    if (request === null) return { ...end, to };
    const response = await fetch(request);
    if (response === null) return null;
    end = { request, answer: answerOf(request, response.status, response.content, as), to };
  }
  return end;
}

/** A refusal, or a redirect to a login, proves nothing: a browser may have cookies that this visitor lacks. */
async function statusIfMissing(request: PageRequest, fetch: Fetch): Promise<number | null> {
  const response = await fetch(request);
  if (response === null) return null;
  const first = answerOf(request, response.status, response.content, 'asset');
  // A single-page app answers every unknown path with its front page.
  if (first.status === 200 && first.isWebPage) return first.status;
  const end = request.isPrivate ? { answer: first } : await walk(request, first, 'asset', fetch);
  const status = end?.answer.status ?? 0;
  return status === 404 || status === 410 || status >= 500 ? status : null;
}
