import type { QueryOf } from '@idunn/schemas/calls';

export const SEARCHED_LINES_LIMIT = 1_000_000;
const MATCHES_DEFAULT = 1_000;

type Search = QueryOf<'readAccessLog'>;
/** An entry without a text marks missing lines, which may have matched. */
type Searchable = { readonly atMs: number; readonly text?: string; readonly status?: number };

export const isSearch = ({ text, until, status }: Search): boolean => (text ?? until ?? status) !== undefined;

/**
 * Yields the last matches of a log, then its end, then new matches. The text is no pattern, so it cannot stall the
 * daemon. The lines are already redacted, so a search confirms no guess of a secret (F30).
 */
export async function* searchLog<Entry extends object>(
  log: AsyncIterable<Entry | readonly Entry[] | 'end'>,
  search: Search,
  describe: (entry: Entry) => Searchable,
): AsyncGenerator<Entry[] | { readonly stoppedAt?: string }> {
  const { until = Number.POSITIVE_INFINITY, lines = MATCHES_DEFAULT } = search;
  const [wanted = '', digits = ''] = [search.text?.toLowerCase(), search.status?.replaceAll('x', '')];
  const matches = ({ atMs, text, status }: Searchable): boolean =>
    atMs <= until && (text === undefined || (text.toLowerCase().includes(wanted) && `${status}`.startsWith(digits)));
  let kept: Entry[] | null = isSearch(search) ? [] : null;
  let count = 0;
  for await (const read of log) {
    if (read === 'end') {
      yield* [kept ?? [], {}];
      kept = null;
      continue;
    }
    const entries = (Array.isArray(read) ? read : [read]) as readonly Entry[];
    if (kept === null) {
      yield entries.filter((one) => matches(describe(one)));
      continue;
    }
    for (const entry of entries) {
      const facts = describe(entry);
      if (matches(facts) && kept.push(entry) > lines) kept.shift();
      if (++count < SEARCHED_LINES_LIMIT) continue;
      return yield* [kept, facts.atMs > until ? {} : { stoppedAt: new Date(facts.atMs).toISOString() }];
    }
  }
}
