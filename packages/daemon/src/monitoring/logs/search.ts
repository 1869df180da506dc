import type { QueryOf } from '@idunn/schemas/calls';

export const SEARCHED_LINES_LIMIT = 1_000_000;
const MATCHES_DEFAULT = 1_000;

type Search = QueryOf<'readAccessLog'> & Pick<QueryOf<'readLogs'>, 'errors' | 'hideChecks'>;

export interface Searchable {
  readonly atMs: number;
  /** An entry without a text marks missing lines, which may have matched. */
  readonly text?: string;
  readonly status?: number;
  readonly isError?: boolean;
  readonly isCheck?: boolean;
}

export const isSearch = ({ text, until, status, errors }: Search): boolean =>
  errors === true || (text ?? until ?? status) !== undefined;

/**
 * Yields the last matches of a log, then its end, then new matches. The search text is matched literally, so it cannot
 * stall the daemon. The lines are already redacted, so a search cannot confirm a guessed secret (F30).
 */
export async function* searchLog<Entry extends object>(
  log: AsyncIterable<Entry | readonly Entry[] | 'end'>,
  search: Search,
  describe: (entry: Entry) => Searchable,
): AsyncGenerator<Entry[] | { readonly stoppedAt?: string; readonly hiddenChecks?: number }> {
  const { until = Number.POSITIVE_INFINITY, lines = MATCHES_DEFAULT } = search;
  const [wanted = '', digits = ''] = [search.text?.toLowerCase(), search.status?.replaceAll('x', '')];
  const matches = ({ atMs, text, status, isError = false }: Searchable): boolean =>
    atMs <= until &&
    (isError || search.errors !== true) &&
    (text === undefined || (text.toLowerCase().includes(wanted) && `${status}`.startsWith(digits)));

  // A search collects its matches until the log's end. While this is `null`, entries are passed on as they come.
  let lastMatches: Entry[] | null = isSearch(search) || search.hideChecks ? [] : null;
  let count = 0;
  const end: { hiddenChecks?: number } = {};
  for await (const read of log) {
    if (read === 'end') {
      yield* [lastMatches ?? [], end];
      lastMatches = null;
      continue;
    }
    const entries = (Array.isArray(read) ? read : [read]) as readonly Entry[];
    if (lastMatches === null) {
      yield entries.filter((entry) => matches(describe(entry)));
      continue;
    }
    for (const entry of entries) {
      const facts = describe(entry);
      const isMatch = matches(facts);
      if (isMatch && facts.isCheck) end.hiddenChecks = (end.hiddenChecks ?? 0) + 1;
      else if (isMatch && lastMatches.push(entry) > lines) lastMatches.shift();
      if (++count < SEARCHED_LINES_LIMIT) continue;
      return yield* [lastMatches, facts.atMs > until ? end : { ...end, stoppedAt: new Date(facts.atMs).toISOString() }];
    }
  }
}
