// Finds public pages that answered well before a deployment, and answer 4xx since. Pure.
import { isSkipped } from '@idunn/kernel/text';
import { type LoggedRequest, pageOf, splitPage } from './pages.ts';
import type { ServedVersion } from './record.ts';
import type { SymptomSettings } from './watched.ts';

const LEAST_SECTIONS = 3;
const LIMITS = { sections: 2_000, refusalsOfSection: 16 } as const;
/** A 401 is an expired login, and a 429 is about one client. */
const REFUSALS: ReadonlySet<number> = new Set([400, 403, 404, 405, 410, 421]);
/** An open tab still asks for the old version's assets and calls, which a new version may rightly lack. */
const NO_PAGE = /\.(?!html?$|php$|aspx?$)[a-z]\w*$|^\/(?:api|graphql|_[^/]*|static|assets)(?:\/|$)/i;

const isPage = ({ method, path }: LoggedRequest): boolean => method === 'GET' && !NO_PAGE.test(path);
const addressOf = ({ website = '', host, path }: LoggedRequest): string => `${website} ${host}${path}`;
/** All pages with one first path segment. Removing a blog removes many pages, but is one decision. */
const sectionOf = (request: LoggedRequest): string => pageOf(request).split('/', 2).join('/');

/** The requests to the earlier versions. One that was replaced during its watch may have had the same fault. */
export function requestsBefore(
  log: readonly LoggedRequest[],
  earlier: readonly ServedVersion[],
  watchMs: number,
): readonly LoggedRequest[] {
  return earlier.flatMap(({ sinceMs, untilMs = sinceMs }) =>
    log.filter(
      ({ atMs, status }) => atMs >= sinceMs && atMs < untilMs && (status < 400 || untilMs - sinceMs >= watchMs),
    ),
  );
}

/** `last` is the last refused request of each section that has vanished. */
export interface Vanished {
  readonly last: readonly LoggedRequest[];
  readonly refusals: number;
}

export class VanishedPages {
  /** The addresses that have answered with 2xx, and never with 4xx. No scanner's guess is among them. */
  readonly #known = new Set<string>();
  /** By section, the latest refusals since its last good response. */
  readonly #sections = new Map<string, LoggedRequest[]>();
  #refusals = 0;

  constructor(before: readonly LoggedRequest[]) {
    const pages = before.filter(isPage);
    for (const request of pages)
      if (request.status < 300 || request.status === 304) this.#known.add(addressOf(request));
    for (const request of pages)
      if (request.status === 401 || REFUSALS.has(request.status)) this.#known.delete(addressOf(request));
  }

  add(request: LoggedRequest): void {
    if (!isPage(request)) return;
    const section = sectionOf(request);
    if (!this.#sections.has(section) && this.#sections.size >= LIMITS.sections) return;
    if (request.status < 400) this.#sections.set(section, []);
    if (!REFUSALS.has(request.status) || !this.#known.has(addressOf(request))) return;
    this.#refusals += 1;
    this.#sections.set(section, [...(this.#sections.get(section) ?? []), request].slice(-LIMITS.refusalsOfSection));
  }

  /** Judges each website by itself. */
  judge({ skipped, limitsAddresses }: Pick<SymptomSettings, 'skipped' | 'limitsAddresses'>): Vanished | null {
    for (const sections of Map.groupBy(this.#sections, ([section]) => splitPage(section)[0]).values()) {
      // Some apps answer 403 to an expired login. That is not the cause if the front page is refused too.
      const isClosed = !limitsAddresses && sections.some(([, refused]) => refused.some(({ path }) => path === '/'));
      const counts = ({ status, path }: LoggedRequest): boolean =>
        (status !== 403 || isClosed) && !isSkipped(skipped, path);
      const gone = sections.map(([, refused]) => refused.filter(counts)).filter((refused) => refused.length > 0);
      const clients = new Set(gone.flat().map(({ client }) => client));
      const isWithoutAny = [...clients].every(
        (one) => gone.filter((refused) => refused.some(({ client }) => client !== one)).length >= LEAST_SECTIONS,
      );
      if (gone.length * 2 > sections.length && isWithoutAny)
        return { last: gone.flatMap((refused) => refused.slice(-1)), refusals: this.#refusals };
    }
    return null;
  }

  /** Whether the section of this page has answered well since its last refusal. */
  answers(page: string): boolean {
    return this.#sections.get(page.split('/', 2).join('/'))?.length === 0;
  }
}
