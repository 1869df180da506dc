import type { Claim, SeenMember, Trouble } from '@idunn/region';
import { isEngineNeed } from '@idunn/replication/packages';

type Placed = Pick<Claim, 'service' | 'home' | 'wanted' | 'needs'>;
type Offering = { readonly member: Pick<SeenMember['member'], 'name' | 'wanted'>; readonly beat: Lacking | null };
type Lacking = { readonly offer: { readonly lacks: readonly string[] } };

/**
 * Reports this member's services with containers that no other member could run, long before a failover would show it.
 * A region of one machine has no such trouble. Pure.
 */
export function unfitMemberTroubles(me: string, claims: readonly Placed[], peers: readonly Offering[]): Trouble[] {
  const others = peers.filter(({ member }) => member.name !== me && member.wanted !== 'left');
  return claims.flatMap(({ service, home, wanted, needs: { interpreters: needs } }) => {
    if (home?.member !== me || wanted !== 'running' || !needs.some(isEngineNeed) || others.length === 0) return [];
    const reasons = others.flatMap(({ member, beat }) => {
      const lacked = needs.filter((need) => beat?.offer.lacks.includes(need));
      return lacked.length === 0 ? [] : `${member.name} lacks ${lacked.join(', ')}`;
    });
    if (reasons.length < others.length) return [];
    const detail = `No other machine could take ${service} over: ${reasons.join('; ')}.`;
    return { subject: service, code: 'members-unfit', detail };
  });
}
