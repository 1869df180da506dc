import type { Refusal } from '@idunn/kernel';
import type { TrustEvidence } from '../../decisions/checks/trust.ts';
import type { TransactionRecord } from '../../records/transaction.ts';
import type { ReleaseUse } from '../revocation/releases-api.ts';

/** Trust queries for the rest of the engine. Each answer uses the current policy. */
export interface TrustQuestions {
  /** The trust evidence for the build that a transaction deploys, or `null` if it deploys none. */
  evidence(tx: TransactionRecord): Promise<TrustEvidence | null> | null;
  /** Adds the current verdict of the target's policy to each use of a build. */
  judged(uses: readonly ReleaseUse[]): Promise<readonly ReleaseUse[]>;
  /**
   * Returns a refusal if none of the targets that use a build trusts it. Each target is checked again before its own
   * grants.
   */
  whyNoneTrusts(uses: readonly ReleaseUse[]): Promise<Refusal | null>;
}
