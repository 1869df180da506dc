import type { AnyPlan, NamedPolicy } from '@idunn/config';
import type { Outcome } from '@idunn/kernel';
import type { TrustFacts } from '@idunn/release';

/** Judges a build by its signed documents. It stores no verdict. */
export interface TrustPort {
  /**
   * `policy` is `null` if the binding names none. Refused as `trust-unjudged` if a required input is unreadable. Unless
   * `anew` is set, it may skip the signatures of files that have not changed since they were last judged.
   */
  judge(policy: NamedPolicy | null, plan: AnyPlan, anew: boolean): Promise<Outcome<TrustFacts>>;
}
