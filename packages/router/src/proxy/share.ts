import type { ShareOrder, Tally } from '@idunn/authority';
import type { RequestHead } from '../http/request-head.ts';
import type { Snapshot, StagedMember } from '../model/snapshot.ts';
import { BackendAddress } from './backend-address.ts';
import { bareAddress, clientKey, hashOf } from './client-key.ts';
import type { LeavingMembers } from './leaving-members.ts';
import { Member, type MemberRoute, sameMember } from './member.ts';
import { Placement, type Sharer } from './placement.ts';
import type { ServingRoute } from './serving-route.ts';
import { type Counted, type ShareSide, WindowCounts } from './tally.ts';
import type { TrustsPeer } from './trusted-proxies.ts';

/** A share order as the router receives it, with the process that must own the candidate's listener. */
export type ShareRequest = ShareOrder & { readonly candidate: StagedMember };

interface SharingRoute extends ServingRoute, MemberRoute {
  readonly served: Snapshot | null;
  readonly leaving: LeavingMembers;
  readonly trusts: TrustsPeer;
}

interface Standing {
  readonly order: ShareRequest;
  readonly member: Member;
  readonly counts: WindowCounts;
  readonly withdrawTerm: () => void;
  /** 0 once the share has expired. */
  percent: number;
}

const PLACES = 10_000;

/** A route's share: a candidate that is not a member gets part of the traffic, for as long as the share is renewed. */
export class RouteShare implements Sharer {
  readonly #route: SharingRoute;
  #standing: Standing | null = null;
  #requests = 0;

  constructor(route: SharingRoute) {
    this.#route = route;
  }

  /** The candidate, even while it gets no new requests. */
  get members(): readonly Member[] {
    return this.#standing === null ? [] : [this.#standing.member];
  }

  get candidate(): Member | null {
    return this.#standing !== null && this.#standing.percent > 0 ? this.#standing.member : null;
  }

  get window(): string | null {
    return this.#standing?.order.window ?? null;
  }

  get isFull(): boolean {
    const { candidate } = this;
    if (candidate === null || candidate.absence !== null) return candidate?.absence?.kind === 'busy';
    return candidate.open >= (this.#route.limits.connections ?? Infinity);
  }

  set(order: ShareRequest): void {
    const { clock, timers, log, name, served } = this.#route;
    // Ignore a renewal that arrives after the candidate was published.
    if (served?.members.some(({ incarnation }) => incarnation === order.candidate.incarnation) === true) return;
    const before = this.#standing;
    const isSame = before !== null && sameMember(before.member.identity, order.candidate);
    if (isSame) before.withdrawTerm();
    else this.end();
    const member = isSame ? before.member : this.#memberOf(order.candidate);
    const counts = before?.order.window === order.window ? before.counts : new WindowCounts(clock, timers);
    const isChanged = !isSame || termsOf(before.order) !== termsOf(order);
    if (isChanged && counts === before?.counts) counts.voidBecause ??= 'the share changed';
    if (order.counting) counts.resume();
    else counts.stop(order.settleMs);
    const withdrawTerm = timers.after(order.termMs, () => this.#lapse());
    const { percent } = order;
    this.#standing = { order, member, counts, withdrawTerm, percent };
    if (isChanged || before.percent !== percent) {
      log.write('shared', { route: name, activation: member.identity.activation, percent });
    }
    this.admit();
  }

  /** The candidate gets no more requests, and drains like a member that has left. */
  end(): void {
    for (const member of this.#forget()) this.#route.leaving.add(member);
  }

  /** The route now serves these members. If the candidate is among them, it keeps its connections and open requests. */
  switched(members: readonly Member[]): void {
    const candidate = this.#standing?.member;
    if (candidate === undefined) return;
    // The candidate's incarnation may be served by a new process, because a handover relaunches a candidate that dies.
    const isRelaunched = members.some(({ identity }) => identity.incarnation === candidate.identity.incarnation);
    if (members.includes(candidate)) this.#forget();
    else if (isRelaunched || this.#route.served === null) this.end();
    else this.void('the route changed');
  }

  void(because: string): void {
    if (this.#standing !== null) this.#standing.counts.voidBecause ??= because;
  }

  tally(): Tally | null {
    if (this.#standing === null) return null;
    const { order, percent, counts } = this.#standing;
    const isTcp = this.#route.served?.contract.protocol === 'tcp';
    return { window: order.window, percent, ...counts.read(), ...(isTcp ? { streams: true } : {}) };
  }

  /**
   * Returns `null` if the share does not apply to this request. An upgrade does not count as a read, because later
   * traffic may write.
   */
  request(head: RequestHead): Placement | null {
    if (this.#standing === null) return null;
    const { method, upgrade, lines } = head;
    const { by, readsOnly } = this.#standing.order;
    if (readsOnly && ((method !== 'GET' && method !== 'HEAD') || upgrade !== null)) return null;
    return this.#place(this.#standing.order, () => clientKey(by, lines, this.#route.trusts));
  }

  stream(address: string): Placement | null {
    if (this.#standing === null || this.#standing.order.readsOnly) return null;
    return this.#place(this.#standing.order, () => bareAddress(address));
  }

  gives(client: number): boolean {
    return client % PLACES < Math.round((this.#standing?.percent ?? 0) * (PLACES / 100));
  }

  count(side: ShareSide, client: number): Counted | null {
    return this.#standing?.counts.begin(side, client) ?? null;
  }

  /**
   * Admits requests that wait for a connection to the candidate. It runs on the next tick, because the finishing
   * exchange is still on the stack.
   */
  admit(): void {
    const { line } = this.#route;
    if (line.awaitsCandidate) process.nextTick(() => line.admitToCandidate(() => !this.isFull));
  }

  #memberOf(candidate: StagedMember): Member {
    const address = new BackendAddress(candidate, this.#route.clock.bootId, this.#route.timers);
    address.prepare();
    return new Member(address, this.#route);
  }

  #place({ rollout, by, readsOnly }: ShareOrder, client: () => string): Placement {
    const key = by === 'request' ? this.#requests++ : client();
    return new Placement(this.#route, this, hashOf(`${rollout} ${key}`), readsOnly);
  }

  #lapse(): void {
    if (this.#standing === null) return;
    this.#standing.percent = 0;
    this.void('the share was not renewed in time');
    this.#route.log.write('share-lapsed', { route: this.#route.name });
    this.admit();
  }

  #forget(): readonly Member[] {
    const { members } = this;
    if (this.#standing === null) return members;
    this.#standing.withdrawTerm();
    this.#standing = null;
    this.#route.log.write('share-ended', { route: this.#route.name });
    this.admit();
    return members;
  }
}

const termsOf = ({ rollout, percent, by, readsOnly }: ShareOrder): string => `${rollout} ${percent} ${by} ${readsOnly}`;
