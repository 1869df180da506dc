import { type Evidence, type Outcome, ok, refusal, refused } from '@idunn/kernel';
import type { BlobBucket, Claim, Region, RegionMember } from '@idunn/region';
import { NotKept } from './files.ts';
import type { MemberContext, MemberDrivers, MemberRecords } from './member.ts';

export interface PackagesOptions {
  readonly context: MemberContext;
  readonly records: MemberRecords;
  readonly drivers: MemberDrivers;
  readonly bucket: BlobBucket;
  /** The region's version floor, once the bucket has answered. */
  readonly floor?: () => number | undefined;
  readonly afterCuts?: Region['afterCuts'];
  /** The members as last read. */
  readonly members: () => readonly Pick<RegionMember, 'name' | 'key' | 'wanted'>[];
  readonly claims: () => readonly KnownClaim[];
}

type KnownClaim = Pick<Claim, 'service' | 'stamp' | 'home' | 'release' | 'pinned' | 'wanted'> &
  Partial<Pick<Claim, 'source'>>;

export const claimOf = ({ claims }: PackagesOptions, service: string) =>
  claims().find((claim) => claim.service === service);

export const ownName = ({ context }: PackagesOptions): string => context.fleet.last.fleet.region?.machine ?? '';

export const isHome = (options: PackagesOptions, service: string): boolean =>
  claimOf(options, service)?.home?.member === ownName(options);

export const unreachable = (doing: string, because: string): Outcome<never> =>
  refused(refusal('bucket-unreachable', `${doing}: ${because}.`));

/** Returns an object that must exist in the bucket, or a refusal. */
export function required<T>(key: string, found: Evidence<T>): Outcome<T> {
  if (found.kind === 'seen') return ok(found.value);
  if (found.kind === 'unknown') return unreachable(`${key} was not read`, found.because);
  return refused(refusal('package-missing', `The bucket has no ${key}.`));
}

/** Converts disk errors into a refusal. Any other error is our bug, and is rethrown. */
export async function orNotKept<T>(work: () => Promise<Outcome<T>>): Promise<Outcome<T>> {
  try {
    return await work();
  } catch (error) {
    if (!(error instanceof NotKept || (error instanceof Error && 'syscall' in error))) throw error;
    return refused(refusal('package-not-kept', `${error.message}.`));
  }
}
