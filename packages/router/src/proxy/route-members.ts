import type { RouteMember } from '@idunn/authority';
import type { RouteContract, RouteLimits } from '@idunn/config';
import type { Clock } from '@idunn/kernel';
import type { RequestHead } from '../http/request-head.ts';
import { LIMITS } from '../limits.ts';
import type { MemberProcess, Snapshot, StagedMember } from '../model/snapshot.ts';
import { BackendAddress } from './backend-address.ts';
import { leastBusy, preferred, stickyMember } from './balance.ts';
import { bareAddress, clientKey } from './client-key.ts';
import type { LeavingMembers } from './leaving-members.ts';
import { Member, type MemberRoute, sameMember } from './member.ts';
import type { TrustsPeer } from './trusted-proxies.ts';
import type { Open, Upstream } from './upstream.ts';

interface OwningRoute extends MemberRoute {
  readonly clock: Clock;
  readonly contract: RouteContract | null;
  readonly limits: RouteLimits;
  readonly trusts: TrustsPeer;
  readonly share: { readonly members: readonly Member[] };
  readonly leaving: LeavingMembers;
}

/** A route's members on this machine, and the choice among them for each request. */
export class RouteMembers {
  readonly #route: OwningRoute;
  /** The members of the served snapshot. */
  current: readonly Member[] = [];
  /** The staged members are prepared in advance, so that a switch does not wait for that. */
  #staged: readonly Member[] = [];
  shunned: readonly string[] = [];
  #turn = 0;
  /** The activations that sleep. Replicas wake one by one, and those that still sleep get no request meanwhile. */
  sleepers: readonly string[] | undefined;

  constructor(route: OwningRoute) {
    this.#route = route;
  }

  stage(snapshot: Snapshot | null): void {
    const fresh = (snapshot?.members ?? []).filter((identity) => this.#serving(identity) === undefined);
    this.#staged = fresh.map((identity) => this.#newMember(identity));
    for (const { address } of this.#staged) address.prepare();
  }

  /**
   * Opens as many connections to each staged member as the incumbent keeps open. No request is sent on them yet (I3).
   */
  connectAhead(): void {
    const count = Math.min(this.current[0]?.keptConnections ?? 0, LIMITS.connectionsAhead);
    if (count === 0) return;
    for (const member of this.#staged) member.connectAhead(count).catch((error: unknown) => this.#route.faulted(error));
  }

  switchTo(snapshot: Snapshot | null): void {
    this.current = (snapshot?.members ?? []).map(
      (identity) =>
        this.#serving(identity) ??
        this.#staged.find(({ address }) => address.member === identity) ??
        this.#newMember(identity),
    );
  }

  #newMember(identity: StagedMember): Member {
    return new Member(new BackendAddress(identity, this.#route.clock.bootId, this.#route.timers), this.#route);
  }

  #serving(identity: StagedMember): Member | undefined {
    return [...this.current, ...this.#route.share.members].find((member) => sameMember(member.identity, identity));
  }

  identify(processes: Readonly<Record<string, MemberProcess>>): void {
    for (const { address, identity } of this.current) {
      const process = processes[identity.activation];
      if (process !== undefined) address.identify(process);
    }
  }

  /**
   * The members, each with the reason why it gets no requests, if any. This includes an exit that no request has
   * noticed yet.
   */
  read(): readonly RouteMember[] {
    return this.current.map(({ address, absence, identity }) => {
      const absent = address.ended ?? absence;
      return absent === null || absent.kind === 'busy' ? identity : { ...identity, absent: absent.because };
    });
  }

  get areFull(): boolean {
    return !preferred(this.current, this.shunned).some((member) => this.#hasRoom(member));
  }

  #hasRoom({ open, absence }: Member): boolean {
    if (absence !== null && this.current.length > 1) return false;
    return this.#route.limits.connections === undefined || open < this.#route.limits.connections;
  }

  pick(from: RequestHead | string | null, avoided: Upstream | null): Member | null {
    const members = preferred(this.current, this.sleepers ?? this.shunned);
    if (members.length > 1) {
      const by = this.#route.contract?.sticky;
      const sticky = by === undefined || from === null ? null : this.#stuckTo(members, by, from, avoided);
      if (sticky !== null) return sticky;
      this.#turn = (this.#turn + 1) % members.length;
    }
    return leastBusy(members, this.#turn, avoided);
  }

  #stuckTo(
    members: readonly Member[],
    by: string,
    from: RequestHead | string,
    avoided: Upstream | null,
  ): Member | null {
    const available = members.filter((member) => member !== avoided && this.#hasRoom(member));
    return stickyMember(
      available,
      typeof from === 'string' ? bareAddress(from) : clientKey(by, from.lines, this.#route.trusts),
    );
  }

  hasOther(member: Upstream): boolean {
    if (this.current.length < 2) return false;
    return preferred(this.current, this.shunned).some((other) => other !== member && other.absence === null);
  }

  /** Counts the requests open to the incarnation, whether it is a member, a candidate or draining. */
  open(incarnation: string): number {
    return [...this.current, ...this.#route.share.members, ...this.#route.leaving.all]
      .filter((member) => member.identity.incarnation === incarnation)
      .reduce((sum, member) => sum + member.open, 0);
  }

  /** The requests, excluding streams, that have been with the members for at least `ageMs`. */
  olderThan(ageMs: number): readonly Open[] {
    const untilMs = this.#route.clock.monotonicMs() - ageMs;
    return this.allOpen.filter(({ request }) => request !== null && request.sentAtMs <= untilMs);
  }

  get allOpen(): readonly Open[] {
    return this.current.flatMap((member) => member.allOpen);
  }
}
