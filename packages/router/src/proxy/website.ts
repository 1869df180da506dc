import type { RoutedWebsite, RouteLimits } from '@idunn/config';
import type { Clock, Timers } from '@idunn/kernel';
import type { RequestHead } from '../http/request-head.ts';
import type { Log } from '../log.ts';
import { nameOf } from '../model/place.ts';
import type { Sleep } from '../model/route-settings.ts';
import { LoginGate } from '../visits/login-gate.ts';
import { addressList } from './address-list.ts';
import { Balancer } from './balancer.ts';
import type { Budget } from './budget.ts';
import { clientAddress } from './client-key.ts';
import { Exchange } from './exchange.ts';
import type { Observations } from './observations.ts';
import { type RefusalCode, redirectToName, refuse } from './own-answer.ts';
import { PasswordGate } from './password-gate.ts';
import type { Placement } from './placement.ts';
import type { Quiescence } from './quiescence.ts';
import type { WebsiteCounts } from './route-counts.ts';
import { onwardTo } from './route-edge.ts';
import { RoutedClient } from './routed-client.ts';
import type { ServingRoute } from './serving-route.ts';
import type { ClientSide } from './sides.ts';
import type { Upstream } from './upstream.ts';
import type { WaitingLine } from './waiting-line.ts';
import type { WebsiteRoute } from './website-route.ts';

/**
 * One website of a live route: who may enter, and which members answer. The route's websites share its switch, its
 * waiting line and its limits.
 */
export class LiveWebsite implements ServingRoute {
  readonly route: WebsiteRoute;
  /** The route's name. */
  readonly name: string;
  /** The website's name, or `FIRST_WEBSITE`. */
  readonly website: string;
  readonly clock: Clock;
  readonly timers: Timers;
  readonly log: Log;
  readonly observations: Observations;
  readonly budget: Budget;
  readonly line: WaitingLine;
  readonly counts: WebsiteCounts;
  readonly balancer: Balancer;
  readonly wanted: (() => void) | undefined;
  /** `null` until the route has a contract. */
  address: RoutedWebsite | null = null;
  gate: PasswordGate | null = null;
  #login: LoginGate | null = null;
  /** Whether a client with this address may enter. `null` if all may. */
  allows: ((address: string) => boolean) | null = null;
  /** A connection has become free, and is reserved for the longest-waiting request. */
  #reserved = false;

  constructor(route: WebsiteRoute, website: string) {
    this.route = route;
    this.name = route.name;
    this.website = website;
    this.clock = route.clock;
    this.timers = route.timers;
    this.log = route.log;
    this.observations = route.observations;
    this.budget = route.budget;
    this.line = route.line;
    this.counts = route.counts.of(website);
    this.balancer = new Balancer(route);
    this.wanted = route.wanted;
  }

  apply(address: RoutedWebsite): void {
    const hash = address.password?.hash;
    this.address = address;
    if (hash !== this.gate?.hash) this.gate = hash ? new PasswordGate(hash, (error) => this.faulted(error)) : null;
    this.#login = address.login ? new LoginGate(this.route.target, this.website, address) : null;
    this.allows = address.allow === undefined ? null : addressList(address.allow);
  }

  get isProtected(): boolean {
    return this.gate !== null || this.#login !== null || this.allows !== null;
  }

  /** Whether this is Idunn's own check of this website. */
  expects({ nonce }: RequestHead): boolean {
    return nonce !== null && this.observations.expects(this, nonce);
  }

  /** A request of a client. `asked` is its target as the client sent it, with its prefix. */
  accept(from: ClientSide, head: RequestHead, asked: string = head.target): void {
    const { route, address } = this;
    // Idunn's own check must reach its website during maintenance too, and does not count as a visitor.
    const isOwn = this.expects(head);
    if (!isOwn) this.counts.accepted();
    const settings = isOwn ? undefined : route.settings;
    const client = settings === undefined ? from : new RoutedClient(from, head, asked, this, settings);
    if (!isOwn && this.allows?.(clientAddress(head.lines, route.trusts)) === false)
      return refuse(client, 'request-address-forbidden');
    // Only the home has the service's own maintenance page, so another machine answers only if it cannot reach the
    // home.
    if (settings?.inMaintenance === true && !route.reachesHome) return refuse(client, 'route-in-maintenance');
    if (address === null) {
      if (!isOwn) this.counts.failed();
      return refuse(client, 'route-without-member');
    }
    const other = isOwn ? undefined : address.nameRedirects?.[nameOf(head.host)];
    const request = client instanceof RoutedClient ? client.forwarded : head;
    if (typeof other === 'string') return redirectToName(client, other, head.host, asked, address.tls !== null);
    const admitted = isOwn ? request : this.#admit(client, request);
    if (admitted === null) return;
    if (isOwn || this.gate === null) new Exchange(this, client, admitted).begin();
    else this.gate.check(client, head, route.trusts, () => new Exchange(this, client, admitted).begin());
  }

  /** Only the service's own machine knows who may visit, so any other passes the request on unchecked. */
  #admit(client: ClientSide, head: RequestHead): RequestHead | null {
    if (this.#login === null || this.route.home !== 'here') return head;
    if (client instanceof RoutedClient) return this.#login.check(client, head, this.route.settings?.visits);
    refuse(client, 'route-login-unavailable');
    return null;
  }

  place(from: RequestHead | string): Placement | null {
    return this.route.share.place(this, from);
  }

  pick(passes: number, from: RequestHead | string | null, avoided: Upstream | null = null): Upstream | RefusalCode {
    const { home } = this.route;
    if (home !== 'here') return onwardTo(home, passes);
    // A request may have waited since before the login was required, or since the service ran on another machine.
    const isUnchecked = typeof from === 'object' && from !== null && from.visitor === undefined;
    if (isUnchecked && this.#login?.isHarmless(from) === false) return 'request-login-needed';
    if (from !== null) this.route.counts.sent++;
    return this.balancer.pick(from, avoided) ?? 'route-without-member';
  }

  hasOther(member: Upstream): boolean {
    return this.balancer.hasOther(member);
  }

  has(member: Upstream): boolean {
    const { home } = this.route;
    return home !== 'nobody' && (home === 'here' ? this.balancer.members : home).some((one) => one === member);
  }

  get vacant(): boolean {
    return this.route.isVacant(this.balancer.members);
  }

  get unserved(): boolean {
    return this.balancer.members.every(({ absence }) => absence !== null && absence.kind !== 'busy');
  }

  get saturated(): boolean {
    if (this.limits.connections === undefined || this.balancer.members.length === 0) return false;
    return this.#reserved || this.balancer.isFull;
  }

  /** Admits waiting requests on the next tick, because the finishing exchange is still on the stack. */
  freed(): void {
    if (this.#reserved || !this.line.has('connection', this.website)) return;
    this.#reserved = true;
    process.nextTick(() => {
      this.#reserved = false;
      this.line.admit('connection', this.website, () => !this.holding && !this.saturated);
    });
  }

  get holding(): boolean {
    return this.route.holding && this.route.isHeld(this.website);
  }

  get quiescence(): Quiescence | null {
    return this.route.isHeld(this.website) ? this.route.quiescence : null;
  }

  get sleep(): Sleep['phase'] | null {
    return this.route.sleep;
  }

  get switchPending(): boolean {
    return this.route.switchPending;
  }

  get holdsLong(): boolean {
    return this.route.holdsLong;
  }

  get holdMs(): number {
    return this.route.holdMs;
  }

  get holdRequests(): number {
    return this.route.holdRequests;
  }

  get idleMs(): number {
    return this.route.idleMs;
  }

  get limits(): RouteLimits {
    return this.route.limits;
  }

  faulted(error: unknown): void {
    this.route.faulted(error);
  }
}
