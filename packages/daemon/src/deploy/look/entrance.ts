// The host names of one copy, and who may use them.
import type { IncomingHttpHeaders } from 'node:http';
import type { LookAddress } from '@idunn/client';
import { type Clock, digestBytes, type Ids } from '@idunn/kernel';
import { copyAddresses } from './addresses.ts';
import type { CopyExchange } from './headers.ts';
import { OWN_PATH } from './mark.ts';
import { type LiveSite, startPathOf } from './sites.ts';

const DIGITS = { secretName: 24, publicName: 12 } as const;
const TICKETS = { limit: 32, lifetimeMs: 10 * 60_000 } as const;
const COOKIE = '__Host-idunn-look';

/** Where a browser reaches copies: under `.localhost` if `domain` is `null`, and otherwise by HTTPS under `domain`. */
export interface LookPlace {
  readonly domain: string | null;
  /** Empty for the scheme's default. */
  readonly port: string;
}

export interface CopyVisit extends CopyExchange {
  readonly isPublic: boolean;
}

/**
 * A name under `.localhost` never leaves the browser's computer, so the name itself is the secret. DNS and TLS give a
 * public name away, so there a browser needs a cookie, which it gets for a ticket.
 */
export class CopyEntrance {
  readonly #target: string;
  readonly #sites: readonly LiveSite[];
  readonly #machine: { readonly ids: Ids; readonly clock: Clock };
  readonly #parent: string;
  readonly #publicLabel: string;
  readonly #pass: string;
  readonly #domains = new Set<string>();
  /** By a ticket's digest, when it expires. */
  readonly #tickets = new Map<string, number>();

  constructor(target: string, sites: readonly LiveSite[], machine: { readonly ids: Ids; readonly clock: Clock }) {
    [this.#target, this.#sites, this.#machine] = [target, sites, machine];
    this.#parent = `copy-${machine.ids.fresh('name').slice(-DIGITS.secretName)}.localhost`;
    this.#publicLabel = `copy-${machine.ids.fresh('name').slice(-DIGITS.publicName)}`;
    this.#pass = machine.ids.fresh('pass');
  }

  /** The names that the router must lead to the daemon. */
  get publicNames(): readonly string[] {
    return [...this.#domains].flatMap((domain) => this.#namesUnder(domain));
  }

  /** Returns the addresses for somebody who may look. */
  invite(place: LookPlace): Pick<LookAddress, 'url' | 'websites'> {
    const origins = this.#originsAt(place);
    const websites = this.#sites.map((site, at) => {
      const path = startPathOf(site);
      return { live: site.origin + path, url: `${origins[at]}${path}` };
    });
    if (place.domain === null) return { url: websites[0]?.url ?? '', websites };
    this.#domains.add(place.domain);
    const ticket = this.#machine.ids.fresh('ticket');
    const [oldest = ''] = this.#tickets
      .set(digestBytes(ticket), this.#machine.clock.monotonicMs() + TICKETS.lifetimeMs)
      .keys();
    if (this.#tickets.size > TICKETS.limit) this.#tickets.delete(oldest);
    return { url: `${origins[0]}${OWN_PATH}enter?${ticket}`, websites };
  }

  /** `null` if the `Host` header names no site of this copy. */
  visitOf(host: string): CopyVisit | null {
    const [hostname = '', port = ''] = host.toLowerCase().split(':');
    if (!/^\d{0,5}$/.test(port) || Number(port) > 65_535) return null;
    for (const domain of [null, ...this.#domains]) {
      const at = this.#namesUnder(domain).indexOf(hostname);
      const [site, origins] = [this.#sites[at], this.#originsAt({ domain, port })];
      if (site === undefined) continue;
      const cookieDomain = domain === null && origins.length > 1 ? this.#parent : null;
      const addresses = copyAddresses(this.#sites, origins);
      return { site, addresses, origin: origins[at] ?? '', cookieDomain, isPublic: domain !== null };
    }
    return null;
  }

  admits({ isPublic }: CopyVisit, { cookie = '' }: IncomingHttpHeaders): boolean {
    const expected = digestBytes(`${COOKIE}=${this.#pass}`);
    return !isPublic || cookie.split(/;\s*/).some((one) => digestBytes(one) === expected);
  }

  /**
   * Takes a ticket, and sends the browser on: to the next site for its cookie, and at last to the first page. A browser
   * that has the cookie may bring an expired ticket, as from the dashboard's link.
   */
  enter(
    visit: CopyVisit,
    ticket: string,
    headers: IncomingHttpHeaders,
  ): { location: string; 'set-cookie': string } | null {
    const isValid = (this.#tickets.get(digestBytes(ticket)) ?? -Infinity) >= this.#machine.clock.monotonicMs();
    if (!isValid && !(visit.isPublic && this.admits(visit, headers))) return null;
    const [site, origins] = [visit.site, visit.addresses.origins];
    const next = origins[this.#sites.indexOf(site) + 1];
    const start = `${origins[0]}${startPathOf(this.#sites[0] ?? site)}`;
    return {
      location: next === undefined ? start : `${next}${OWN_PATH}enter?${ticket}`,
      'set-cookie': `${COOKIE}=${this.#pass}; Path=/; Secure; HttpOnly; SameSite=Lax`,
    };
  }

  /** A wildcard certificate covers one label. A relay reads the service from a local name (`serviceOfLookHost`). */
  #namesUnder(domain: string | null): readonly string[] {
    return this.#sites.map((_, at) => {
      if (domain !== null) return `${this.#publicLabel}${at === 0 ? '' : `-${at + 1}`}.${domain}`;
      return `${at === 0 ? '' : `site-${at + 1}.`}${this.#target}.${this.#parent}`;
    });
  }

  #originsAt({ domain, port }: LookPlace): readonly string[] {
    const scheme = domain === null ? 'http' : 'https';
    return this.#namesUnder(domain).map((name) => new URL(`${scheme}://${name}:${port}`).origin);
  }
}
