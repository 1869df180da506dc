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
