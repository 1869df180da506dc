import type { Refusal } from '@idunn/kernel';
import type { ServiceEvidence } from '../../decisions/service/evidence.ts';
import type { Claim } from '../../model/claim.ts';
import type { Run } from '../../model/field-schemas.ts';
import type { MoveEvent } from '../../ports/claims.ts';
import type { RegionPorts } from '../../ports/region.ts';
import type { RestrictedStep } from '../../ports/restrictions.ts';
import type { Roster } from '../../ports/roster.ts';

/** Everything that the claims' engine may touch. */
export interface ClaimsPorts extends Omit<RegionPorts, 'machine' | 'restrictions'> {
  readonly roster: Roster;
  /** Reads the region's revocations, freezes and policies, and refuses unless they hold on this machine. */
  whyNot(step: RestrictedStep, service: string): Promise<Refusal | null>;
}

/** What the actors of one set may do with each other. */
export interface SetSibling {
  evidence(): ServiceEvidence;
  wake(): void;
}

export interface ClaimsContext {
  readonly ports: ClaimsPorts;
  readonly me: Run;
  isStopped(): boolean;
  claims(): readonly Claim[];
  /** Whether this daemon has yet to read all claims for the first time. */
  isReadingClaims(): boolean;
  /** The actors of the other services of a claim's set. */
  siblingsOf(claim: Claim): readonly SetSibling[];
  /** Called when a new version of a claim was read. */
  claimChanged(): void;
  /** Called when the beat's report on a service may have changed. */
  reportChanged(): void;
  standingChanged(service: string): void;
  tell(event: MoveEvent): void;
}
