import { hashOf } from './client-key.ts';
import type { Member } from './member.ts';
import type { Upstream } from './upstream.ts';

/**
 * The member with the fewest open requests and streams, so that one which hangs soon gets nothing. Equals take turns.
 * An absent member is never chosen, and `avoided` only if no other is there.
 */
export function leastBusy(members: readonly Member[], turn: number, avoided: Upstream | null): Member | null {
  let best: Member | null = null;
  for (let step = 0; step < members.length; step++) {
    const member = members[(turn + step) % members.length];
    if (member?.absence !== null) continue;
    if (best === null || best === avoided || (member !== avoided && member.open < best.open)) best = member;
  }
  return best;
}

/**
 * The member that a client sticks to, by rendezvous hashing: it needs no table, and a member that leaves moves only its
 * own clients. An incarnation outlasts the restarts of its replica, so those clients come back.
 */
export function stickyMember(members: readonly Member[], client: string): Member | null {
  let best: Member | null = null;
  let highest = -1;
  for (const member of members) {
    const score = hashOf(`${client} ${member.identity.incarnation}`);
    if (score > highest) [best, highest] = [member, score];
  }
  return best;
}

/** The members that take requests and are not shunned; all of them where there is no such member. */
export function preferred(members: readonly Member[], shunned: readonly string[]): readonly Member[] {
  if (shunned.length === 0) return members;
  const well = members.filter(({ absence, identity }) => absence === null && !shunned.includes(identity.activation));
  return well.length === 0 ? members : well;
}
