import type { NamedPolicy } from '@idunn/config';
import { type Digest, type Outcome, type Refusal, refusal } from '@idunn/kernel';
import type { TrustFacts } from '@idunn/release';

/** The current policy's verdict on a build. `stops` is true if the policy sets `lapsed = "stop"`. */
export type TrustVerdict =
  | { readonly kind: 'trusted'; readonly policy: string; readonly facts: TrustFacts }
  | { readonly kind: 'refused'; readonly why: Refusal; readonly stops: boolean }
  | { readonly kind: 'unknown'; readonly why: Refusal };

export interface TrustEvidence {
  readonly plan: Digest;
  readonly verdict: TrustVerdict;
}

export const policyUnreadable = (because: string): Refusal =>
  refusal('policy-unreadable', `The policy cannot be read: ${because}`);

/** Returns `null` if the target has no trust rules and the build needs none. */
export function verdictOf(policy: NamedPolicy | null, judged: Outcome<TrustFacts>): TrustVerdict | null {
  if (judged.ok)
    return policy?.trust === undefined ? null : { kind: 'trusted', policy: policy.name, facts: judged.value };
  const why = judged.refusal;
  if (why.code === 'trust-unjudged') return { kind: 'unknown', why };
  return { kind: 'refused', why, stops: policy?.trust?.lapsed === 'stop' };
}

/**
 * A deployment needs a trusted verdict. A build that was already allowed is stopped only by a refusal under `lapsed =
 * "stop"` (I9, I10).
 */
export function whyNotTrusted(verdict: TrustVerdict, purpose: 'deploy' | 'restart'): Refusal | null {
  if (verdict.kind === 'trusted') return null;
  return purpose === 'deploy' || (verdict.kind === 'refused' && verdict.stops) ? verdict.why : null;
}
