import type { Clock } from '@idunn/kernel';
import type { AnswerHead } from '../http/answer-head.ts';
import type { RequestHead } from '../http/request-head.ts';
import { patternOf, SampledClient } from './client.ts';
import { cookiesSetBy, readHeaders } from './headers.ts';
import { LOGIN_LIMITS, type SampledLogin } from './model.ts';

/** Files and streams show nothing about a login. */
const NO_PAGE_TYPE = /^(?:image|font|audio|video)\/|css|javascript|event-stream|wasm/i;
const NO_PAGE_PATH = /\.(?:[cm]?js|css|map|png|jpe?g|gif|svg|webp|avif|ico|woff2?|ttf)$/i;
const ROBOT = /bot\b|crawl|spider/i;
const TO_LOGIN = /^location:[^\r]*(?:log[-_]?[io]n|sign[-_]?in|auth|sso|session)/im;
/** What each sign of a user counts. From `login` on, a client is taken for a user. */
const RANK = { guardedPage: 4, login: 2, unknownPage: 1 } as const;

export interface FinishedRequest {
  readonly head: RequestHead;
  /** The target as the client sent it, with its prefix. */
  readonly asked: string;
  readonly answer: AnswerHead;
  readonly bytes: number;
  readonly durationMs: number;
  /** `undefined` for the route's first website. */
  readonly website: string | undefined;
  /** The router itself asks for the website's password. */
  readonly hasGate: boolean;
}

/** A token bucket. */
class Allowance {
  #left: number = LOGIN_LIMITS.examined.atOnce;
  #atMs = 0;

  take(nowMs: number): boolean {
    const { perSecond, atOnce } = LOGIN_LIMITS.examined;
    this.#left = Math.min(atOnce, this.#left + ((nowMs - this.#atMs) * perSecond) / 1_000);
    this.#atMs = nowMs;
    if (this.#left < 1) return false;
    this.#left -= 1;
    return true;
  }
}

/**
 * One service's recent requests with credentials, in memory only (S1). The router cannot know who is logged in, and
 * strangers send cookies too. So it ranks the clients by the signs of a user, and keeps the best.
 */
export class LoginSample {
  readonly #clock: Pick<Clock, 'wallMs'>;
  #clients: readonly SampledClient[] = [];
  /** By pattern: whether a request without credentials was served (`open`), or any was turned away (`guarded`). */
  readonly #access = new Map<number, 'open' | 'guarded'>();
  /** Separate allowances, so that a flood of strangers hides neither a login nor a user's new cookie. */
  readonly #allowances = { known: new Allowance(), writes: new Allowance(), others: new Allowance() };

  constructor(clock: Pick<Clock, 'wallMs'>) {
    this.#clock = clock;
  }

  /** Whether `add` may be called. It runs for every request, so it reads no header. `nowMs` is monotonic. */
  admits(method: string, address: string, { type }: AnswerHead, nowMs: number): boolean {
    if (type !== null && NO_PAGE_TYPE.test(type)) return false;
    const { known, writes, others } = this.#allowances;
    if (method === 'POST' && writes.take(nowMs)) return true;
    for (const { name } of this.#clients) if (name.address === address) return known.take(nowMs);
    return others.take(nowMs);
  }

  /** It costs more than a whole request otherwise does, so `admits` must have allowed it. */
  add(address: string, { head, asked, answer, bytes, durationMs, website, hasGate }: FinishedRequest): void {
    const headers = readHeaders(head.lines);
    const name = { address, userAgent: headers.others['user-agent'] ?? '', host: head.host };
    // Without its password, the request could not be repeated.
    if (headers.hadPassword && !hasGate) return;
    const { status } = answer;
    const [path = ''] = asked.split(/[?#;]/, 1);
    const pattern = patternOf(head.host, path);
    const isGet = head.method === 'GET' && !NO_PAGE_PATH.test(path);
    const isServed = isGet && ((status >= 200 && status < 300) || status === 304);
    const isTurnedAway = isGet && !isServed && (status === 401 || status === 403 || TO_LOGIN.test(answer.lines));
    const isAnonymous = headers.cookies.size + Object.keys(headers.tokens).length === 0;
    if (isServed && isAnonymous) this.#noteAccess(pattern, 'open');
    else if (isTurnedAway && !this.#access.has(pattern)) this.#noteAccess(pattern, 'guarded');

    const nowMs = this.#clock.wallMs();
    const setCookies = cookiesSetBy(answer.lines, nowMs);
    // A login that fails usually shows its form again.
    const isForm = status === 200 && /html/i.test(answer.type ?? '');
    const isLogin = head.method === 'POST' && status < 400 && !isForm && [...setCookies.values()].some(Boolean);
    const known = this.#clients.find((client) => client.hasSent(name, headers));
    const isNew = (isLogin || (isServed && !isAnonymous)) && !ROBOT.test(name.userAgent);
    const client = known ?? (isNew ? new SampledClient(name, nowMs) : null);
    if (client === null) return;

    if (address !== client.name.address) client.name = structuredClone(name);
    client.lastMs = nowMs;
    client.hasLoggedIn ||= isLogin;
    client.takeRequest(headers, Math.ceil(nowMs - durationMs));
    client.takeResponse(setCookies, nowMs);
    if (isTurnedAway) client.drop(pattern);
    if (isServed) {
      const [query, result] = [asked.slice(path.length), { status, bytes, durationMs }];
      client.keep({ atMs: nowMs, path, query, headers: headers.others, ...result, ...(website && { website }) });
    }
    if (!client.hasCredentials) this.#clients = this.#clients.filter((other) => other !== client);
    else if (known === undefined) this.#admit(client, nowMs);
  }

  /** The likeliest user comes first. */
  read(): readonly SampledLogin[] {
    return this.#ranked(this.#clock.wallMs()).map((client) => client.read());
  }

  /** Takes over what a predecessor has sampled. */
  inherit(logins: readonly SampledLogin[]): void {
    this.#clients = logins.slice(0, LOGIN_LIMITS.clients).map((login) => SampledClient.from(login));
  }

  clear(): void {
    this.#clients = [];
    this.#access.clear();
  }

  /** A stranger never replaces a user. A user replaces even a better one that is idle, whose session may have ended. */
  #admit(newcomer: SampledClient, nowMs: number): void {
    const ranked = this.#ranked(nowMs);
    const weakest = ranked[LOGIN_LIMITS.clients - 1];
    if (weakest !== undefined) {
      const [own, other] = [this.#rankOf(newcomer), this.#rankOf(weakest)];
      const isIdle = nowMs - weakest.lastMs >= LOGIN_LIMITS.idleMs;
      if (own <= other && !(isIdle && own >= Math.min(other, RANK.login))) return;
    }
    this.#clients = [...ranked.filter((client) => client !== weakest), newcomer];
  }

  /** Forgets the clients that are too old, and returns the others, the best first. */
  #ranked(nowMs: number): readonly SampledClient[] {
    this.#clients = this.#clients.filter(({ lastMs }) => nowMs - lastMs < LOGIN_LIMITS.ageMs);
    return this.#clients
      .map((client) => ({ client, rank: this.#rankOf(client) }))
      .toSorted((a, b) => b.rank - a.rank || b.client.lastMs - a.client.lastMs)
      .map(({ client }) => client);
  }

  #rankOf({ patterns, hasLoggedIn }: SampledClient): number {
    const access = patterns.map((pattern) => this.#access.get(pattern));
    const pageRank = access.includes('guarded') ? RANK.guardedPage : access.includes(undefined) ? RANK.unknownPage : 0;
    return pageRank + (hasLoggedIn ? RANK.login : 0);
  }

  #noteAccess(pattern: number, access: 'open' | 'guarded'): void {
    this.#access.delete(pattern);
    this.#access.set(pattern, access);
    const [oldest = pattern] = this.#access.keys();
    if (this.#access.size > LOGIN_LIMITS.knownPatterns) this.#access.delete(oldest);
  }
}
