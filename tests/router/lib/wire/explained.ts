import type { Difference } from './compare.ts';
import { REFUSED } from './refused.ts';

/** A kind of difference between what is heard straight and through the router, and why it is right. */
export interface Explanation {
  readonly what: RegExp;
  readonly straight: RegExp | null;
  readonly through: RegExp | null;
  readonly why: string;
}

const ANY = /^/;

/** Every difference that is allowed; whatever else differs is a fault of the router. */
export const EXPLAINED: readonly Explanation[] = [
  {
    what: /^request: (?:x-forwarded-(?:for|host|port|proto)|forwarded)$/,
    straight: null,
    through: ANY,
    why: 'the service is told who the client is (RFC 7239)',
  },
  {
    what: /^request: host$/,
    straight: null,
    through: /^$/,
    why: 'a request of HTTP/1.0 may leave it out, one of HTTP/1.1 may not (RFC 9112, 3.2)',
  },
  { what: /^request: via$/, straight: null, through: /^1\.1 idunn$/, why: 'a proxy names itself (RFC 9110, 7.6.3)' },
  {
    what: /^request: connection$/,
    straight: ANY,
    through: /^(?:keep-alive|close|Upgrade)$/,
    why: 'it is about one connection, and the one to the service is the router’s (RFC 9110, 7.6.1)',
  },
  {
    what: /^request: connection$/,
    straight: null,
    through: /^(?:keep-alive|close)$/,
    why: 'the router says what becomes of its own connection',
  },
  {
    what: /^request: (?:keep-alive|proxy-connection|te|trailer|http2-settings)$/,
    straight: ANY,
    through: null,
    why: 'it is about one connection (RFC 9110, 7.6.1); trailers are passed on without their announcement',
  },
  {
    what: /^request: upgrade$/,
    straight: ANY,
    through: null,
    why: 'h2c is not taken up, nor is a protocol changed behind a body: the request counts without its offer (RFC 9110, 7.8)',
  },
  {
    what: /^request: target$/,
    straight: /^https?:\/\//,
    through: /^\//,
    why: 'a service is asked by path (RFC 9112, 3.2.1)',
  },
  {
    what: /^request: version$/,
    straight: /^HTTP\/1\.0$/,
    through: /^HTTP\/1\.1$/,
    why: 'a proxy speaks its own version (RFC 9110, 2.5)',
  },
  {
    what: /^answer: version$/,
    straight: /^HTTP\/1\.0$/,
    through: /^HTTP\/1\.1$/,
    why: 'a proxy speaks its own version (RFC 9110, 2.5)',
  },
  {
    what: /^answer: (?:connection|keep-alive)$/,
    straight: ANY,
    through: ANY,
    why: 'it is about one connection, and the one to the client is the router’s',
  },
  {
    what: /^answer: (?:connection|keep-alive)$/,
    straight: null,
    through: ANY,
    why: 'the router says what becomes of its own connection',
  },
  {
    what: /^answer: date$/,
    straight: null,
    through: /GMT$/,
    why: 'whoever passes on an answer without a date adds it (RFC 9110, 6.6.1)',
  },
  {
    what: /^request: content-length$/,
    straight: null,
    through: /^0$/,
    why: 'a request without a body says so where its method could have one (RFC 9110, 8.6)',
  },
  {
    what: /^ahead: content-length$/,
    straight: /^0$/,
    through: null,
    why: 'an answer ahead of the answer has no content',
  },
  { what: /^answer: trailer$/, straight: ANY, through: null, why: 'trailers are passed on without their announcement' },
  {
    what: /^answer: transfer-encoding$/,
    straight: null,
    through: /^chunked$/,
    why: 'a body that ends with the connection is sent in chunks, so that a client sees whether it is whole',
  },
  {
    what: /^request: rest$/,
    straight: /^sent$/,
    through: /^kept back$/,
    why: 'the rest of a body is not passed on once the answer is whole',
  },
  {
    what: /^ended by$/,
    straight: /^service$/,
    through: /^client$/,
    why: 'a client’s connection belongs to no service, and outlives the one that a service ends',
  },
];

export interface Judged {
  readonly unexplained: readonly Difference[];
  /** How many differences each reason explains. */
  readonly explained: ReadonlyMap<string, number>;
}

/** Which differences in a conversation have no reason. Where the router refused, all of them have the same one. */
export function judge(conversation: string, differences: readonly Difference[]): Judged {
  const refusal = REFUSED.find(({ name }) => name === conversation);
  const explained = new Map<string, number>();
  const unexplained = differences.filter((difference) => {
    const why = refusal?.why ?? EXPLAINED.find((one) => explains(one, difference))?.why;
    if (why !== undefined) explained.set(why, (explained.get(why) ?? 0) + 1);
    return why === undefined;
  });
  const answered = differences.find(({ what }) => what === 'answer: status')?.through;
  if (refusal === undefined || answered === String(refusal.status)) return { unexplained, explained };
  return { unexplained: [{ what: 'refusal', straight: String(refusal.status), through: answered ?? null }], explained };
}

/** Every reason that there is. */
export const REASONS: ReadonlySet<string> = new Set([...EXPLAINED, ...REFUSED].map(({ why }) => why));

const explains = (one: Explanation, { what, straight, through }: Difference): boolean =>
  one.what.test(what) && fits(one.straight, straight) && fits(one.through, through);

const fits = (pattern: RegExp | null, value: string | null): boolean =>
  pattern === null || value === null ? pattern === value : pattern.test(value);
