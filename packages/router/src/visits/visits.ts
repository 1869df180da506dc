import { type Clock, type SigningKey, signingKeyFromSeed } from '@idunn/kernel';
import { copyOf } from '../http/grammar.ts';
import { LIMITS } from '../limits.ts';
import type { VisitorSettings } from '../model/route-settings.ts';
import { readToken, signToken, type VisitTicket, type WebsiteVisit } from './token.ts';

/** A request or an upgraded connection of a person who has logged in. */
export interface OpenVisit {
  cut(): void;
}

/** Who may visit the websites of one service. It needs only the route's settings, and so works without the daemon. */
export class WebsiteVisits {
  /** The origin at which people log in. `null` if the dashboard has no domain. */
  dashboard: string | null = null;
  readonly #clock: Pick<Clock, 'wallMs'>;
  #key: SigningKey;
  #sessions: ReadonlySet<string> = new Set();
  /** Tokens with a valid signature, which would otherwise be checked for each request. */
  readonly #proven = new Map<string, WebsiteVisit>();
  /** The tickets that were used, each with the time at which it expires. */
  readonly #redeemed = new Map<string, number>();
  /** Each with its session. */
  readonly open = new Map<OpenVisit, string>();

  constructor(settings: VisitorSettings, clock: Pick<Clock, 'wallMs'>) {
    this.#clock = clock;
    this.#key = signingKeyFromSeed(settings.key);
    this.follow(settings);
  }

  /** Applies new settings, and cuts whatever an ended session has open. */
  follow({ dashboard, key, sessions }: VisitorSettings): void {
    this.dashboard = dashboard;
    this.#key = signingKeyFromSeed(key);
    this.#sessions = new Set(sessions);
    this.#proven.clear();
    for (const [visit, session] of this.open) if (!this.#sessions.has(session)) visit.cut();
  }

  /** The visit that a cookie's token proves, or `null`. */
  read(token: string): WebsiteVisit | null {
    const known = this.#proven.get(token);
    if (known !== undefined) return this.#isCurrent(known) ? known : null;
    const visit = readToken('visit', token, this.#key, this.#isCurrent);
    if (visit === null) return null;
    if (this.#proven.size >= LIMITS.provenVisits) this.#proven.clear();
    this.#proven.set(copyOf(token), visit);
    return visit;
  }

  /** Uses a ticket up, even if the caller then refuses it. `null` if it is invalid, expired or used. */
  redeem(token: string): VisitTicket | null {
    const nowMs = this.#clock.wallMs();
    for (const [id, untilMs] of this.#redeemed) if (untilMs <= nowMs) this.#redeemed.delete(id);
    const ticket = readToken('ticket', token, this.#key, this.#isCurrent);
    if (ticket === null || ticket.redeemByMs <= nowMs) return null;
    // The claims identify a ticket, because base64 has several spellings for the same bytes.
    const id = JSON.stringify(ticket);
    if (this.#redeemed.has(id) || this.#redeemed.size >= LIMITS.redeemedTickets) return null;
    this.#redeemed.set(id, ticket.redeemByMs);
    return ticket;
  }

  /** The cookie's token for a redeemed ticket. */
  tokenFor({ website, origin, session, user, untilMs }: VisitTicket): string {
    return signToken('visit', { website, origin, session, user, untilMs }, this.#key);
  }

  secondsLeft({ untilMs }: WebsiteVisit): number {
    return Math.ceil((untilMs - this.#clock.wallMs()) / 1_000);
  }

  readonly #isCurrent = ({ session, untilMs }: WebsiteVisit): boolean =>
    this.#sessions.has(session) && untilMs > this.#clock.wallMs();
}
