import { digestBytes } from '@idunn/kernel';
import type { Beat, Offer } from '../../model/beat.ts';
import type { Claim } from '../../model/claim.ts';
import type { Needs } from '../../model/field-schemas.ts';
import type { RegionMember } from '../../model/member.ts';
import type { SeenMember } from '../../ports/roster.ts';

interface PeerChanges extends Partial<Pick<SeenMember, 'silentMs' | 'ended'>> {
  readonly member?: Partial<RegionMember>;
  readonly beat?: Partial<Beat>;
  readonly offer?: Partial<Offer>;
}

/** A living member in its run `NAME-1`, with 1,000 bytes of memory. */
export function aPeer(name: string, { member, beat, offer, ...more }: PeerChanges = {}): SeenMember {
  const both = { write: 'w', run: `${name}-1` };
  const facts = { name, key: 'key', identity: 'id', address: `${name}:7447` };
  return {
    member: { schema: 'idunn.member/v1', ...both, ...facts, wanted: 'active', moves: [], ...member },
    beat: {
      schema: 'idunn.beat/v1',
      ...both,
      member: name,
      number: 1,
      atMs: 100_000,
      formats: [1],
      offer: { memoryBytes: 1_000, reservedBytes: 0, ownServices: 0, lacks: [], updating: false, ...offer },
      services: [],
      copies: [],
      cuts: [],
      kept: [],
      ...beat,
    },
    silentMs: 0,
    ...more,
  };
}

/** A settled claim of the run `HOME-1`, which needs 100 bytes. */
export function aClaim(
  service: string,
  home: string | null,
  { needs, ...more }: Partial<Omit<Claim, 'needs'>> & { readonly needs?: Partial<Needs> } = {},
): Claim {
  return {
    schema: 'idunn.claim/v1',
    write: 'w',
    service,
    stamp: 1,
    home: home === null ? null : { member: home, run: `${home}-1` },
    next: null,
    settled: true,
    release: digestBytes('release'),
    needs: { memoryBytes: 100, interpreters: [], users: [], warmCopies: 1, group: null, ...needs },
    source: null,
    wanted: 'running',
    avoid: [],
    attempts: 0,
    losses: [],
    ...more,
  };
}
