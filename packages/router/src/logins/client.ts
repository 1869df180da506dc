import { hashOf } from '../proxy/client-key.ts';
import { type Cookies, type RequestHeaders, readCookies } from './headers.ts';
import { LOGIN_LIMITS, type SampledLogin, type SampledPage } from './model.ts';

/** A value that two browsers do not share by chance, unlike a language or a theme. */
const isUnique = (value: string): boolean => value.match(/[\w+/-]{16,}/g)?.some((run) => /[\dA-Z]/.test(run)) === true;
const ID = /^(?!v\d$).*\d/;
const PATTERN_SEGMENTS = 8;
const PAGE_BYTES = LOGIN_LIMITS.bytes / LOGIN_LIMITS.clients - LOGIN_LIMITS.credentialBytes;

/** Identifies the paths that differ only in their ids. An id has a digit, and is no version such as `v1`. */
export const patternOf = (host: string, path: string): number =>
  hashOf(
    path
      .split('/', PATTERN_SEGMENTS)
      .reduce((pattern, segment) => `${pattern}/${ID.test(segment) ? '*' : segment}`, host),
  );

export type ClientName = Pick<SampledLogin, 'address' | 'userAgent' | 'host'>;

/** One browser or program on one host: its newest credentials, and its latest request for each pattern. */
export class SampledClient {
  name: ClientName;
  lastMs: number;
  hasLoggedIn = false;
  readonly #cookies = new Map<string, string>();
  #tokens: Readonly<Record<string, string>> = {};
  #formerCookies: readonly string[] = [];
  #cookiesSetAtMs = 0;
  /** By pattern, oldest first. Each is JSON, so its size is known, and it keeps no head of a request in memory. */
  readonly #pages = new Map<number, string>();
  #pageBytes = 0;

  constructor(name: ClientName, nowMs: number) {
    this.name = structuredClone(name);
    this.lastMs = nowMs;
  }

  static from({ address, userAgent, host, lastMs, hasLoggedIn, credentials, pages }: SampledLogin): SampledClient {
    const client = new SampledClient({ address, userAgent, host }, lastMs);
    const { cookie = '', ...tokens } = credentials;
    client.takeRequest({ cookies: readCookies(cookie), tokens }, lastMs);
    client.hasLoggedIn = hasLoggedIn;
    for (const page of pages) client.keep(page);
    return client;
  }

  get patterns(): readonly number[] {
    return [...this.#pages.keys()];
  }

  /** Whether it has any credentials, and they are within their limit. */
  get hasCredentials(): boolean {
    const credentials = this.#credentials;
    const bytes = JSON.stringify([this.name, credentials]).length;
    return Object.keys(credentials).length > 0 && bytes <= LOGIN_LIMITS.credentialBytes;
  }

  /** An address alone says little: a household shares one, and a phone changes it. */
  hasSent({ address, userAgent, host }: ClientName, { cookies, tokens }: RequestHeaders): boolean {
    if (host !== this.name.host || userAgent !== this.name.userAgent) return false;
    const [sent, isAtSameAddress] = [[...cookies], address === this.name.address];
    // An app renews its token in the body of a response, where the router does not see it.
    const ownTokens = Object.entries(tokens).filter(([name]) => Object.hasOwn(this.#tokens, name));
    if (ownTokens.some(([name, value]) => isAtSameAddress || value === this.#tokens[name])) return true;
    const known = sent.filter(
      ([name, value]) => this.#cookies.get(name) === value || this.#formerCookies.includes(value),
    );
    const isAllKnown = known.length > 0 && known.length === sent.length;
    return (isAtSameAddress && isAllKnown) || known.some(([, value]) => isUnique(value));
  }

  /** A request that began before a response set new cookies still has the old ones, so its cookies are ignored. */
  takeRequest({ cookies, tokens }: Pick<RequestHeaders, 'cookies' | 'tokens'>, begunAtMs: number): void {
    if (begunAtMs >= this.#cookiesSetAtMs) this.#store(cookies);
    if (Object.keys(tokens).length > 0) [this.#tokens, this.hasLoggedIn] = [structuredClone(tokens), true];
  }

  takeResponse(cookies: Cookies, nowMs: number): void {
    if (cookies.size > 0) this.#cookiesSetAtMs = nowMs;
    this.#store(cookies);
  }

  keep(page: SampledPage): void {
    const pattern = patternOf(this.name.host, page.path);
    // A revalidation says nothing about the size of the page.
    if (page.status === 304 && this.#pages.has(pattern)) return;
    const text = JSON.stringify(page);
    this.drop(pattern);
    this.#pages.set(pattern, text);
    this.#pageBytes += text.length;
    for (const oldest of this.#pages.keys()) {
      if (this.#pages.size <= LOGIN_LIMITS.pagesOfClient && this.#pageBytes <= PAGE_BYTES) break;
      this.drop(oldest);
    }
  }

  drop(pattern: number): void {
    this.#pageBytes -= this.#pages.get(pattern)?.length ?? 0;
    this.#pages.delete(pattern);
  }

  read(): SampledLogin {
    const { name, lastMs, hasLoggedIn } = this;
    const pages = [...this.#pages.values()].map((text) => JSON.parse(text) as SampledPage);
    return { ...name, lastMs, hasLoggedIn, credentials: this.#credentials, pages };
  }

  get #credentials(): Readonly<Record<string, string>> {
    const cookie = [...this.#cookies].map(([name, value]) => `${name}=${value}`).join('; ');
    return { ...this.#tokens, ...(cookie !== '' && { cookie }) };
  }

  #store(cookies: Cookies): void {
    for (const [name, value] of cookies) {
      const before = this.#cookies.get(name);
      if (before !== undefined && before !== value)
        this.#formerCookies = [...this.#formerCookies, before].slice(-LOGIN_LIMITS.formerCookies);
      if (value === '') this.#cookies.delete(name);
      else this.#cookies.set(name, value);
    }
  }
}
