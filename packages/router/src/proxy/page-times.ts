import type { RequestHead } from '../http/request-head.ts';
import { LIMITS } from '../limits.ts';

export type RequestLine = Pick<RequestHead, 'method' | 'target'>;

/** Groups requests by method, path and the names in the query. A path segment with a digit counts as an id. */
export function pageOf({ method, target }: RequestLine): string {
  const [path = '', query = ''] = target.slice(0, LIMITS.timedTargetBytes).split('?');
  const segments = path.split('/').map((segment) => (/\d/.test(segment) ? '*' : segment));
  return `${method} ${segments.join('/')}?${query.replaceAll(/=[^&]*|\d/g, '')}`;
}

/** Groups requests by method and first directory, for paths that differ each time, such as those of uploaded files. */
const sectionOf = ({ method, target }: RequestLine): string =>
  `${method} ${/^\/[^/?]*\//.exec(target.slice(0, LIMITS.timedTargetBytes))?.[0] ?? '/'}`;

function recordTime(times: Map<string, number>, key: string, ms: number, pick: typeof Math.max): void {
  if (times.has(key) || times.size < LIMITS.timedPages) times.set(key, pick(times.get(key) ?? ms, ms));
}

/** How long the requests for each page have taken. */
export class PageTimes {
  readonly #quickestAnswer = new Map<string, number>();
  readonly #longestOpen = new Map<string, number>();
  /** The longest time that an unrepeatable request was seen open, keyed both by page and by section. */
  readonly #longestUnrepeatable = new Map<string, number>();

  finished(request: RequestLine, tookMs: number): void {
    recordTime(this.#quickestAnswer, pageOf(request), tookMs, Math.min);
  }

  stillOpen(request: RequestLine, ageMs: number, isRepeatable: boolean): void {
    const page = pageOf(request);
    recordTime(this.#longestOpen, page, ageMs, Math.max);
    if (isRepeatable) return;
    for (const key of [page, sectionOf(request)]) recordTime(this.#longestUnrepeatable, key, ageMs, Math.max);
  }

  hasOnlySlowAnswers(request: RequestLine): boolean {
    return (this.#quickestAnswer.get(pageOf(request)) ?? 0) >= LIMITS.slowRequestMs;
  }

  /** The least time that this request is likely to take. `null` if its page is unknown. */
  bestCaseMs(request: RequestLine): number | null {
    const page = pageOf(request);
    return this.#quickestAnswer.get(page) ?? this.#longestOpen.get(page) ?? null;
  }

  /**
   * The larger of the page's best case and its slowest unrepeatable request. For an unknown page, returns the slowest
   * unrepeatable request of its section, or `null` if there is none.
   */
  worstCaseMs(request: RequestLine): number | null {
    const bestMs = this.bestCaseMs(request);
    if (bestMs === null) return this.#longestUnrepeatable.get(sectionOf(request)) ?? null;
    return Math.max(bestMs, this.#longestUnrepeatable.get(pageOf(request)) ?? 0);
  }
}
