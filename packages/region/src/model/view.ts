import type { Trouble } from '../ports/claims.ts';
import type { Cut, FollowedCopy, Hosted, Kept, Measured, Sending } from './beat.ts';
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
  /** The format that every member must read. Absent until the bucket has answered. */
  readonly floor?: number;
  /** The memory that would be free after the worst loss of one member. Below zero, not every service would fit. */
  readonly headroomBytes: number | null;
  /** Sorted by name, without the machines that left. */
  readonly machines: readonly RegionMachineView[];
  /** Sorted by name, without the removed services. */
  readonly services: readonly RegionServiceView[];
  readonly troubles: readonly Trouble[];
}

export interface RegionMachineView {
  readonly name: string;
  readonly address: string;
  readonly wanted: RegionMember['wanted'];
  /**
   * `joined`: it has never sent a beat. `ended`: its last boot has an end proof. `unknown`: its beat cannot be read.
   */
  readonly state: 'alive' | 'silent' | 'ended' | 'joined' | 'unknown';
  readonly silentForMs: number;
  /** For a silent machine, whether its router still answers. `null` if it was not asked. */
  readonly routerAnswers: boolean | null;
  /** Whether the machine's last boot was suspected to have ended, and whether that was proven. */
  readonly end: Pick<EndRecord, 'asked' | 'ended'> | null;
  readonly updating: boolean;
  /** The newest format that its daemon reads. Absent without a beat. */
  readonly format?: number;
  /** The services whose claims name this machine. */
  readonly services: readonly string[];
  readonly memoryBytes: number | null;
  /** The percentage of its memory that no service reserves. */
  readonly freePercent: number | null;
  readonly measured?: Measured;
  readonly kept: readonly Kept[];
}

/** What a failover would lose: the writes `since` a time, or `everything`. The other two kinds have a `reason`. */
export interface FailoverLoss extends Pick<Sending, 'round'> {
  readonly kind: 'since' | 'everything' | 'unknown';
  readonly since: string | null;
  readonly reason: string | null;
}

export interface RegionServiceView {
  readonly service: string;
  readonly stamp: number;
  /** `null` if no machine holds the claim. */
  readonly home: string | null;
  readonly next: string | null;
  /** The machine that a requested move names. It becomes `next` when the home begins that move. */
  readonly requested?: string;
  readonly wanted: Claim['wanted'];
  /**
   * What a live home reports. `unknown`: it reports nothing. `unplaced`: the service has no home, and no member is
   * eligible.
   */
  readonly state: Hosted['state'] | 'open' | 'unplaced' | 'unknown';
  /** It sleeps on its live home, and a request wakes it. */
  readonly asleep?: true;
  readonly settled: boolean;
  /** The other services that share its machine, and move with it. */
  readonly movesWith?: readonly string[];
  /** What became of a rollout that a drain or a failover has ended. The next release or rollout clears it. */
  readonly endedRollout?: string;
  /** Why a requested move has no destination, or else `null`. */
  readonly stays: string | null;
  /** The age of the oldest store in the bucket's copy. `null` if the home has reported no copy. */
  readonly copiedAgoMs: number | null;
  /** Like `copiedAgoMs`, but files count only from the time when their next copy was due. */
  readonly copyOverdueMs?: number;
  /** The age for each kind of store, if the service has both. */
  readonly copiedByKind?: { readonly databasesAgoMs: number; readonly filesAgoMs: number };
  /** Which stores are in a database server, and so in no copy. Absent if none is, or if the home has not reported. */
  readonly storesInServer?: 'all' | 'some';
  /** Absent if the service keeps no data on its machine. */
  readonly possibleLoss?: FailoverLoss;
  /** That server is this service of the region, whose copy has them. */
  readonly storeIn?: string;
  /** A full copy is under way. */
  readonly firstCopy: { readonly percent: number | null } | null;
  readonly copyProblem: string | null;
  /** The copies that live members keep of the service. */
  readonly copies: readonly ({ readonly machine: string } & Pick<FollowedCopy, 'state' | 'problem'>)[];
  /** For a static site: the members that serve its live release from their own disks, and those that should. */
  readonly site?: {
    readonly servedBy: readonly string[];
    readonly behind: readonly { readonly machine: string; readonly problem: string | null }[];
  };
  /** How the service came to its home. */
  readonly came: (Pick<Source, 'how' | 'from' | 'atMs'> & { readonly copiedUntilMs: number | null }) | null;
  /** For the move to this stamp: what the old home's clients experienced, and what the new home did. */
  readonly cut: Pick<Cut, 'cutMs' | 'held' | 'failed'> | null;
  readonly arrival: Hosted['arrival'];
  /** `exact`: the old data was seen again, and `untilMs` is its last write. */
  readonly losses: readonly (Loss & { readonly exact: boolean })[];
  /** The living members whose routers do not have this stamp, or did not answer. `null`: they were not asked. */
  readonly routersBehind: readonly string[] | null;
  /** The move is complete: the copy is whole, and every live router has the new stamp. `home` says where it ended. */
  readonly moved: boolean;
}
