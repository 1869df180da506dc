// Tells how a version answers public pages other than with those pages. Pure.
import type { ReplayedPage } from '@idunn/authority';
import { isAsset, isRedirect, shapeOfPath } from '../sample.ts';
import { isServed, publicPages } from './errors.ts';
import type { CopyObservations, PageComparison } from './rule.ts';

/** Fewer patterns than this may vanish, or lead to one page, by design. */
export const LEAST_PATTERNS = 3;
/** A build puts its files there, under names that change with each version. */
const BUILT = /\/(?:_next|_nuxt|_app|assets|static|build|dist|locales?)\/.*\.\w+$|\.wasm$/;
/** These statuses say that the visitor was too slow or too fast, and nothing about the page. */
const ABOUT_THE_VISITOR = new Set([408, 429]);

/** `way` is equal for pages that are answered alike. */
export type PageLoss = { readonly way: string } & (
  | { readonly kind: 'gone'; readonly status: number; readonly to: string | undefined }
  | { readonly kind: 'moved'; readonly to: string }
  | { readonly kind: 'loop' }
  | { readonly kind: 'same' }
);

/** Like `way`, but equal for every page that is shown at many paths, because its words change with the version. */
export const lastingWay = ({ kind, way }: PageLoss): string => (kind === 'same' ? kind : way);

export const patternOf = ({ visit }: PageComparison): string => [visit.website, ...shapeOfPath(visit.path)].join('/');

/** The public pages that visitors got without a redirect. Scripts, styles and images are no pages. */
export const publicDocuments = (observed: Pick<CopyObservations, 'pages'>): readonly PageComparison[] =>
  publicPages(observed).filter(
    ({ visit }) => !isRedirect(visit.status) && !isAsset(visit.path) && !BUILT.test(visit.path),
  );

/** The pages that the new version does not serve, or serves with the same words as several others. */
export function lossesOf(pages: readonly PageComparison[]): ReadonlyMap<PageComparison, PageLoss> {
  const wordsOf = ({ visit, candidate }: PageComparison): string | null =>
    isServed(candidate) && candidate.landing?.digest !== undefined && !candidate.landing.isShell
      ? `${visit.website ?? ''} ${candidate.landing.digest}`
      : null;
  const losses = new Map<PageComparison, PageLoss>();
  const byWords = Map.groupBy(pages, wordsOf);
  for (const page of pages) {
    const words = wordsOf(page);
    const isSame = words !== null && new Set(byWords.get(words)?.map(patternOf)).size >= LEAST_PATTERNS;
    const loss = isSame ? { kind: 'same' as const, way: `shows ${words}` } : refusalOrRedirect(page.candidate);
    if (loss !== null) losses.set(page, loss);
  }
  return losses;
}

function refusalOrRedirect({ landing }: ReplayedPage): PageLoss | null {
  if (landing === undefined || ABOUT_THE_VISITOR.has(landing.status)) return null;
  const { status, to, loops } = landing;
  if (loops) return { kind: 'loop', way: 'loops' };
  if (status >= 400) return { kind: 'gone', status, to, way: String(status) };
  return to === undefined ? null : { kind: 'moved', to, way: `leads to ${to}` };
}
