import type { Trouble } from '../ports/claims.ts';
import type { Cut, FollowedCopy, Hosted, Kept } from './beat.ts';
import type { Claim, Loss, Source } from './claim.ts';
import type { EndRecord } from './ended.ts';
import type { RegionMember } from './member.ts';

/**
 * The region as one member knows it, as plain JSON. `…AgoMs` and `…ForMs` are durations, and other times are wall-clock
 * times.
 */
export interface RegionView {
  /** `null` until the bucket has answered. */
  readonly name: string | null;
  /** The member whose view this is. */
  readonly machine: string;
  readonly standing: 'present' | 'displaced' | 'unknown';
  /** How long the last request took; or, while requests fail, for how long and why. */
  readonly bucket: {
    readonly answerMs: number | null;
    readonly awayForMs: number | null;
    readonly problem: string | null;
  };
  /** The memory that would be free after the worst loss of one member. Below zero, not every service would fit. */
  readonly headroomBytes: number | null;
  /** By name, without those that left. */
  readonly machines: readonly RegionMachineView[];
  /** By name, without those that were removed. */
  readonly services: readonly RegionServiceView[];
  readonly troubles: readonly Trouble[];
}

export interface RegionMachineView {
  readonly name: string;
  readonly address: string;
  readonly wanted: RegionMember['wanted'];
  /** `joined`: it has never sent a beat. `ended`: its last run has an end proof. `unknown`: its beat cannot be read. */
  readonly state: 'alive' | 'silent' | 'ended' | 'joined' | 'unknown';
  readonly silentForMs: number;
  /** For a silent machine, whether its router still answers. `null` if it was not asked. */
  readonly routerAnswers: boolean | null;
  /** The question about its last run, and the proof. */
  readonly end: Pick<EndRecord, 'asked' | 'ended'> | null;
  readonly updating: boolean;
  /** The services whose claims name it. */
  readonly services: readonly string[];
  readonly memoryBytes: number | null;
  /** The percentage of its memory that no service reserves. */
  readonly freePercent: number | null;
  readonly kept: readonly Kept[];
}

export interface RegionServiceView {
  readonly service: string;
  readonly stamp: number;
  /** `null`: the claim is open. */
  readonly home: string | null;
  readonly next: string | null;
  readonly wanted: Claim['wanted'];
  /**
   * What a live home reports. `unknown`: it reports nothing. `unplaced`: the service has no home, and no member is
   * eligible.
   */
  readonly state: Hosted['state'] | 'open' | 'unplaced' | 'unknown';
  readonly settled: boolean;
  /** Why a requested move has no destination, or else `null`. */
  readonly stays: string | null;
  /** The age of the bucket's copy. `null` if the home has reported no copy. */
  readonly copiedAgoMs: number | null;
  /** A full copy is under way. */
  readonly firstCopy: { readonly percent: number | null } | null;
  readonly copyProblem: string | null;
  /** The copies that live members keep of the service. */
  readonly copies: readonly ({ readonly machine: string } & Pick<FollowedCopy, 'state' | 'problem'>)[];
  /** How it came to its home. */
  readonly came: (Pick<Source, 'how' | 'from' | 'atMs'> & { readonly copiedUntilMs: number | null }) | null;
  /** For the move to this stamp: what the old home's clients experienced, and what the new home did. */
  readonly cut: Pick<Cut, 'cutMs' | 'held' | 'failed'> | null;
  readonly arrival: Hosted['arrival'];
  /** `exact`: the old data was seen again, and `untilMs` is its last write. */
  readonly losses: readonly (Loss & { readonly exact: boolean })[];
  /** The living members whose routers do not have this stamp, or did not answer. `null`: they were not asked. */
  readonly routersBehind: readonly string[] | null;
  /** It has settled, its copy is whole, and every living router has its stamp. `home` says where the move ended. */
  readonly moved: boolean;
}
