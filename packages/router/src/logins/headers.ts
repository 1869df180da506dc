// Finds the credentials in the heads of requests and responses. Pure.
import { copyOf } from '../http/grammar.ts';

/** A header with which a single-page app or an API client names its user. */
const TOKEN_HEADER = /auth|token|api[-_]?key|secret|session|jwt/;
/** These belong to one request or one form, and identify nobody. */
const NO_TOKEN_HEADER = /[cx]srf|verification|^sec-|idempoten/;
/** These schemes carry a password or depend on a handshake. */
const PASSWORD = /^(?:basic|digest|ntlm|negotiate)\b/i;
/** A replay must get the whole body, and uncompressed. Idunn's own headers stay out too. */
const LEFT_OUT = /^(?:if-|range$|accept-encoding$|expect$|idunn.)/;
/** The dashboard's cookie reaches every port of its host, and so the services there. */
const OWN_COOKIE = /^(?:__\w+-)?idunn[-_]/i;
const SET_COOKIE = /^set-cookie:([^\r]*)/gim;

export type Cookies = ReadonlyMap<string, string>;

export interface RequestHeaders {
  readonly cookies: Cookies;
  readonly tokens: Readonly<Record<string, string>>;
  readonly others: Readonly<Record<string, string>>;
  /** The request had a password, which is in none of the other fields. */
  readonly hadPassword: boolean;
}

export function readHeaders(lines: string): RequestHeaders {
  const all = new Map<string, string>();
  for (const line of lines.split('\r\n')) {
    const colon = line.indexOf(':');
    if (colon === -1) continue;
    const [name, value] = [line.slice(0, colon).toLowerCase(), line.slice(colon + 1).trim()];
    const before = all.get(name);
    all.set(name, before === undefined ? value : `${before}${name === 'cookie' ? ';' : ','} ${value}`);
  }
  const [tokens, others]: [Record<string, string>, Record<string, string>] = [{}, {}];
  let hadPassword = false;
  for (const [name, value] of all) {
    if (name === 'cookie' || LEFT_OUT.test(name)) continue;
    // The address of the previous page may hold a token in its query.
    if (name === 'referer') others[name] = value.replace(/[?#;].*/, '');
    else if (!TOKEN_HEADER.test(name) || NO_TOKEN_HEADER.test(name)) others[name] = value;
    else if (PASSWORD.test(value)) hadPassword = true;
    else if (value !== '') tokens[name] = value;
  }
  return { cookies: readCookies(all.get('cookie') ?? ''), tokens, others, hadPassword };
}

export const readCookies = (header: string): Cookies => new Map(header.split(';').flatMap(cookieIn));

/** The cookies that a response sets. A deleted one has the empty value (RFC 6265, 5.3). */
export function cookiesSetBy(lines: string, nowMs: number): Cookies {
  const set = [...lines.matchAll(SET_COOKIE)].flatMap(([, line = '']) => {
    const maxAge = /;\s*max-age=(-?\d+)/i.exec(line)?.[1];
    const expires = /;\s*expires=([^;]+)/i.exec(line)?.[1] ?? '';
    const isDeleted = maxAge === undefined ? Date.parse(expires) <= nowMs : Number(maxAge) <= 0;
    return cookieIn(line.split(';', 1)[0] ?? '').map(([name, value]) => [name, isDeleted ? '' : value] as const);
  });
  return new Map(set);
}

/** Copies the text, because a slice would keep the whole head in memory. */
function cookieIn(pair: string): readonly (readonly [name: string, value: string])[] {
  const equals = pair.indexOf('=');
  const name = pair.slice(0, equals).trim();
  return equals === -1 || OWN_COOKIE.test(name) ? [] : [[copyOf(name), copyOf(pair.slice(equals + 1).trim())]];
}
