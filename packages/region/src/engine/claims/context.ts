import type { Clock, Ids, RecordStore, Timers } from '@idunn/kernel';
import type { Claim } from '../../model/claim.ts';
import type { Run } from '../../model/words.ts';
import type { Bucket } from '../../ports/bucket.ts';
import type { MoveEvent } from '../../ports/claims.ts';
import type { Copies } from '../../ports/copies.ts';
import type { Roster } from '../../ports/roster.ts';
import type { Packages, Services } from '../../ports/services.ts';
import type { Traffic } from '../../ports/traffic.ts';

/** Everything that the claims' engine may touch. */
export interface ClaimsPorts {
  readonly clock: Clock;
  readonly timers: Timers;
  readonly ids: Ids;
  /** Opened with `REGION_RECORD_KINDS`. */
  readonly store: RecordStore;
  readonly bucket: Bucket;
  readonly copies: Copies;
  readonly services: Services;
  readonly packages: Packages;
  readonly traffic: Traffic;
  readonly roster: Roster;
}

/** What the actors of all services share. */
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
