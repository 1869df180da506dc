import type { JobProgress } from '@idunn/authority';
import type { Code, Digest } from '@idunn/kernel';
import type { Claim } from '../../model/claim.ts';
import type { Copy } from '../../model/field-schemas.ts';
import type { Tenure } from '../../model/tenure.ts';
import type { FollowPace, InstallRequest, Mark } from '../../ports/copies.ts';
import type { SealedRef } from '../../ports/services.ts';

/** One effect for one service. Each is safe to repeat. */
export type ServiceAction =
  /** Replaces exactly the claim that the decision saw. */
  | { readonly kind: 'write-claim'; readonly claim: Claim }
  | { readonly kind: 'record'; readonly tenure: Tenure }
  | { readonly kind: 'store-package'; readonly sealed: SealedRef }
  /** Installs the packages of `servers`, then its own, and does every step before a start that needs no data. */
  | {
      readonly kind: 'prepare';
      readonly release: Digest;
      readonly servers?: readonly Pick<Claim, 'service' | 'release'>[];
    }
  /** Reads the newest copy under `stamp`. With `own`, also checks whether the local data is at least as new. */
  | { readonly kind: 'survey'; readonly stamp: number; readonly own: boolean; readonly isLast: boolean }
  | { readonly kind: 'write-mark'; readonly mark: Mark }
  | { readonly kind: 'install'; readonly request: InstallRequest }
  | { readonly kind: 'send'; readonly stamp: number; readonly source: Copy | null; readonly release: Digest }
  | {
      readonly kind: 'arrive';
      readonly stamp: number;
      readonly release: Digest;
      readonly withinMs: number;
      readonly dataUntilMs: number | null;
      readonly jobs?: JobProgress;
      readonly asleep?: true;
    }
  /** Uploads the data. With `after`, the bucket needs it only up to the end of the migration to that release. */
  | { readonly kind: 'flush'; readonly after?: Digest }
  /** Uploads the data of the server to which `release` has written. */
  | { readonly kind: 'flush-server'; readonly release: Digest; readonly server: string }
  /** Cancels the operator's command that waits for a freeze, or in the stages of a rollout. */
  | { readonly kind: 'cancel-for-drain' }
  | { readonly kind: 'leave' }
  | { readonly kind: 'finish'; readonly mark: Mark }
  | { readonly kind: 'halt' }
  /** Serves this package of another member's static site, or none any more. */
  | { readonly kind: 'serve-site'; readonly release: Digest }
  | { readonly kind: 'drop-site' }
  | { readonly kind: 'set-aside'; readonly released: Copy | null }
  | { readonly kind: 'follow'; readonly stamp: number; readonly pace: FollowPace };

export type ActionKind = ServiceAction['kind'];

/** Nothing to do now. `trouble` is a reason that the operator should see. */
export interface Idle {
  readonly kind: 'idle';
  readonly trouble?: { readonly code: Code; readonly detail: string };
}

/** `unpin` is several actions, between which no migration may begin. */
export type ServiceDecision = ServiceAction | Idle | { readonly kind: 'unpin' };

export const IDLE: Idle = { kind: 'idle' };

export const troubled = (code: Code, detail: string): Idle => ({ kind: 'idle', trouble: { code, detail } });

/** The part of the evidence that a write needs. */
type Writer = { readonly freshId: string };

export const changed = (e: Writer, claim: Claim, changes: Partial<Claim>): Claim => ({
  ...claim,
  ...changes,
  write: e.freshId,
});

export const writeClaim = (e: Writer, claim: Claim, changes: Partial<Claim>): ServiceAction => ({
  kind: 'write-claim',
  claim: changed(e, claim, changes),
});

export const record = (tenure: Tenure, changes: Partial<Tenure>): ServiceAction => ({
  kind: 'record',
  tenure: { ...tenure, ...changes },
});
