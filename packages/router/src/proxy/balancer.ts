import type { RouteContract, RouteLimits } from '@idunn/config';
import type { RequestHead } from '../http/request-head.ts';
import { leastBusy, preferred, stickyMember } from './balance.ts';
import { bareAddress, clientKey } from './client-key.ts';
import type { Member } from './member.ts';
import type { TrustsPeer } from './trusted-proxies.ts';
import type { Upstream } from './upstream.ts';

export interface BalancedRoute {
  readonly contract: RouteContract | null;
  readonly limits: RouteLimits;
  readonly trusts: TrustsPeer;
  readonly members: { readonly shunned: readonly string[]; readonly sleepers: readonly string[] | undefined };
}

/** Chooses among the members that serve one website. */
export class Balancer {
  readonly #route: BalancedRoute;
  members: readonly Member[] = [];
  #turn = 0;

  constructor(route: BalancedRoute) {
    this.#route = route;
  }

  get isFull(): boolean {
    return !preferred(this.members, this.#route.members.shunned).some((member) => this.#hasRoom(member));
  }

  pick(from: RequestHead | string | null, avoided: Upstream | null): Member | null {
    const { sleepers, shunned } = this.#route.members;
    const members = preferred(this.members, sleepers ?? shunned);
    if (members.length > 1) {
      const by = this.#route.contract?.sticky;
      const sticky = by === undefined || from === null ? null : this.#stuckTo(members, by, from, avoided);
      if (sticky !== null) return sticky;
      this.#turn = (this.#turn + 1) % members.length;
    }
    return leastBusy(members, this.#turn, avoided);
  }

  hasOther(member: Upstream): boolean {
    if (this.members.length < 2) return false;
    const members = preferred(this.members, this.#route.members.shunned);
    return members.some((other) => other !== member && other.absence === null);
  }

  #hasRoom({ open, absence }: Member): boolean {
    if (absence !== null && this.members.length > 1) return false;
    return this.#route.limits.connections === undefined || open < this.#route.limits.connections;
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
}
