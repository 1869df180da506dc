// Chooses requests from the router's sample of logged-in users. Pure.
import type { SampledLogin } from '@idunn/drivers';
import { chooseSample, countVisits, type SampledRequest } from './sample.ts';

/** How many requests each client supplies. The router lists the likeliest user first. */
const REQUESTS_OF_CLIENT = [30, 10, 10] as const;
/** The most characters in all requests. Each repeats its client's cookies, and one call must carry them to an agent. */
const ALL_CHARACTERS = 256 * 1_024;
/** After such a request, the copy would turn the client's other requests away. */
const LOGOUT =
  /(?:log|sign)[-_]?(?:out|off)|end[-_]?session|revoke|(?:session|auth)s?\/(?:destroy|delete|end|clear)\b/i;
/** Node's client throws on anything else. */
const SENDABLE = { query: /^[!-~]*$/, header: /^[\t -~\x80-\xff]*$/ } as const;

export function chooseLoggedIn(
  logins: readonly SampledLogin[],
  skipped: readonly string[],
  isWanted: (visit: SampledRequest) => boolean,
): readonly SampledRequest[] {
  const chosen = logins.flatMap((login, at) => {
    const visits = visitsOf(login).filter((visit) => isHarmless(visit) && isWanted(visit));
    return chooseSample(countVisits(visits), skipped).slice(0, REQUESTS_OF_CLIENT[at] ?? 0);
  });
  let characters = 0;
  return chosen.filter((visit) => (characters += JSON.stringify(visit).length) <= ALL_CHARACTERS);
}

const visitsOf = ({ address, host, credentials, pages }: SampledLogin): readonly SampledRequest[] =>
  pages.map(({ query, headers, status, ...page }) => ({
    ...page,
    client: address,
    method: 'GET',
    host,
    // The replay does not revalidate, so it gets the page that the browser had in its cache.
    status: status === 304 ? 200 : status,
    login: { query, headers: { ...headers, ...credentials } },
  }));

function isHarmless({ path, login: { query, headers } = { query: '', headers: {} } }: SampledRequest): boolean {
  const isSendable = SENDABLE.query.test(query) && Object.values(headers).every((one) => SENDABLE.header.test(one));
  return isSendable && !LOGOUT.test(path + query);
}
