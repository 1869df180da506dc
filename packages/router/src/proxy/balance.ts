import { hashOf } from './client-key.ts';
import type { Member } from './member.ts';
import type { Upstream } from './upstream.ts';

/**
 * Picks the member with the fewest open requests and streams, so that a hung member soon gets none. Ties go
 * round-robin. It never picks an absent member, and picks `avoided` only if there is no other.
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

/** The members that take requests and are not shunned. If there is none, returns all members. */
export function preferred(members: readonly Member[], shunned: readonly string[]): readonly Member[] {
  if (shunned.length === 0) return members;
  const usable = members.filter(({ absence, identity }) => absence === null && !shunned.includes(identity.activation));
  return usable.length === 0 ? members : usable;
}
