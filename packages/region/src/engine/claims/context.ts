import type { Claim } from '../../model/claim.ts';
import type { Run } from '../../model/words.ts';
import type { MoveEvent } from '../../ports/claims.ts';
import type { RegionPorts } from '../../ports/region.ts';
import type { Roster } from '../../ports/roster.ts';

/** Everything that the claims' engine may touch. */
export interface ClaimsPorts extends Omit<RegionPorts, 'machine'> {
  readonly roster: Roster;
}

export interface ClaimsContext {
  readonly ports: ClaimsPorts;
  readonly me: Run;
  isStopped(): boolean;
  claims(): readonly Claim[];
  /** Called when a new version of a claim was read. */
  claimChanged(): void;
  /** Called when the beat's report on a service may have changed. */
  reportChanged(): void;
  standingChanged(service: string): void;
  tell(event: MoveEvent): void;
}
