import { hash, randomBytes } from 'node:crypto';
import type { RoutedWebsite } from '@idunn/config';
import type { RequestHead } from '../http/request-head.ts';
import { LIMITS } from '../limits.ts';
import { longestMatch } from '../model/prefix.ts';
import { redirectOnce, refuse } from '../proxy/own-answer.ts';
import type { RoutedClient } from '../proxy/routed-client.ts';
import { cookiesNamed, fieldOf, isForeignWrite, isOpenPath, isPageLoad, visitedOrigin } from './request.ts';
import { RETURN_PATH, type WebsiteVisit } from './token.ts';
import type { WebsiteVisits } from './visits.ts';

/** How long a person may take to log in at the dashboard. */
const NONCE_SECONDS = 3_600;
const NONCE = /^[\w-]{43}$/;
/** Some frameworks take the path from these headers, which would lead from an open path to any other. */
const PATH_OVERRIDES = /^x.(?:original.ur[il]|rewrite.url|forwarded.uri):[^\n]*\n/gim;

/** One request at the gate. `asked` is its target as the browser sent it, with its prefix. */
interface Arrival {
  readonly client: RoutedClient;
  readonly head: RequestHead;
  readonly asked: string;
  readonly origin: string;
  readonly visits: WebsiteVisits;
}

const stateOf = (nonce: string): string => hash('sha256', nonce, 'base64url');
const isSecure = (origin: string): boolean => origin.startsWith('https:');

/**
 * Admits only people who have logged in at the dashboard, for one website. A page load without a token goes to the
 * dashboard, and returns to `RETURN_PATH` with a ticket. The gate exchanges that for a cookie.
 */
export class LoginGate {
  readonly #service: string;
  readonly #website: string;
  readonly #address: RoutedWebsite;
  readonly #prefixes: readonly { readonly prefix: string }[];
  /** Websites may share a host, and cookies ignore the port. So each website has names of its own. */
  readonly #suffix: string;

  constructor(service: string, website: string, address: RoutedWebsite) {
    this.#service = service;
    this.#website = website;
    this.#address = address;
    this.#prefixes = (address.prefixes ?? ['']).toSorted((a, b) => b.length - a.length).map((prefix) => ({ prefix }));
    this.#suffix = hash('sha256', `${service}/${website}`).slice(0, 12);
  }

  /** Returns the request as it may go on to the app. Otherwise it answers the client, and returns `null`. */
  check(client: RoutedClient, head: RequestHead, visits: WebsiteVisits | undefined): RequestHead | null {
    const [asked, origin] = [this.#askedBy(head), visitedOrigin(head)];
    const arrival = origin === null || visits === undefined ? null : { client, head, asked, origin, visits };
    const prefix = longestMatch(this.#prefixes, asked)?.prefix ?? '';
    if (arrival !== null && asked.split('?', 1)[0] === `${prefix}${RETURN_PATH}`) {
      this.#welcome(arrival, prefix);
      return null;
    }

    const visit = arrival && this.#visitOf(arrival);
    if (arrival !== null && visit !== null && !isForeignWrite(head, arrival.origin)) {
      client.joins(arrival.visits.open, visit.session);
      return { ...head, visitor: { user: visit.user } };
    }
    if (this.#isOpen(head)) return { ...head, lines: head.lines.replace(PATH_OVERRIDES, ''), visitor: { user: null } };

    if (visit !== null) refuse(client, 'request-login-foreign');
    else if ((visits?.dashboard ?? null) === null) refuse(client, 'route-login-unavailable');
    else if (arrival !== null && isPageLoad(head)) this.#sendToDashboard(arrival, prefix);
    else refuse(client, 'request-login-needed');
    return null;
  }

  /** Whether a request that has not been through `check` may reach the app as it is. */
  isHarmless(head: RequestHead): boolean {
    return this.#isOpen(head) && head.lines.search(PATH_OVERRIDES) === -1;
  }

  #isOpen(head: RequestHead): boolean {
    return isOpenPath(this.#address.login?.open ?? [], this.#askedBy(head));
  }

  /** Undoes a path's rewriting. The router that stripped a prefix, perhaps another, has named it in a header. */
  #askedBy({ target: rewritten, lines }: RequestHead): string {
    const { stripPrefix, addPrefix = '', prefixes = [] } = this.#address;
    const target = rewritten.slice(addPrefix.length);
    if (stripPrefix !== true) return target;
    const named = fieldOf(lines, 'x-forwarded-prefix');
    return `${prefixes.find((prefix) => prefix === named) ?? prefixes[0] ?? ''}${target}`;
  }

  #visitOf({ head, origin, visits }: Arrival): WebsiteVisit | null {
    const found = cookiesNamed(head.lines, this.#cookieName('visit', origin)).map((token) => visits.read(token));
    return found.find((visit) => visit?.website === this.#website && visit.origin === origin) ?? null;
  }

  #sendToDashboard({ client, head, asked, origin, visits }: Arrival, prefix: string): void {
    // Several tabs may log in at once, so they share one nonce.
    const kept = cookiesNamed(head.lines, this.#cookieName('visit-nonce', origin)).find((one) => NONCE.test(one));
    const nonce = kept ?? randomBytes(32).toString('base64url');
    const path = asked.length <= LIMITS.returnPathCharacters && /^\/[!-~]*$/.test(asked) ? asked : `${prefix}/`;
    const query = { service: this.#service, website: this.#website, origin, state: stateOf(nonce), path };
    const cookie = this.#cookieLine('visit-nonce', origin, nonce, NONCE_SECONDS);
    redirectOnce(client, `${visits.dashboard}/visit?${new URLSearchParams(query).toString()}`, cookie);
  }

  /** Every answer to a ticket is a redirect, so that no address bar, bookmark or `Referer` keeps the ticket. */
  #welcome(arrival: Arrival, prefix: string): void {
    const { client, head, asked, origin, visits } = arrival;
    const [, query] = asked.split('?', 2);
    if (query === undefined) {
      // Going to the dashboard again could loop for ever, as in a browser that refuses cookies.
      if (this.#visitOf(arrival) === null) return refuse(client, 'request-login-failed');
      return redirectOnce(client, `${origin}${prefix}/`);
    }

    const ticket = visits.redeem(new URLSearchParams(query).get('ticket') ?? '');
    const states = cookiesNamed(head.lines, this.#cookieName('visit-nonce', origin)).map(stateOf);
    const fits = ticket?.website === this.#website && ticket.origin === origin && states.includes(ticket.state);
    if (!fits) return redirectOnce(client, `${origin}${prefix}${RETURN_PATH}`);
    const cookie = this.#cookieLine('visit', origin, visits.tokenFor(ticket), visits.secondsLeft(ticket));
    redirectOnce(client, `${origin}${ticket.path}`, cookie);
  }

  /** `__Host-` prevents a sibling host from setting the cookie. Browsers accept it only over HTTPS. */
  #cookieName(kind: 'visit' | 'visit-nonce', origin: string): string {
    return `${isSecure(origin) ? '__Host-' : ''}idunn-${kind}-${this.#suffix}`;
  }

  #cookieLine(kind: 'visit' | 'visit-nonce', origin: string, value: string, seconds: number): string {
    const attributes = `Path=/; Max-Age=${seconds}; HttpOnly; SameSite=Lax${isSecure(origin) ? '; Secure' : ''}`;
    return `Set-Cookie: ${this.#cookieName(kind, origin)}=${value}; ${attributes}\r\n`;
  }
}
