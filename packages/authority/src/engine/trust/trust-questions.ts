import type { Refusal } from '@idunn/kernel';
import type { TrustEvidence } from '../../decisions/checks/trust.ts';
import type { TransactionRecord } from '../../records/transaction.ts';
import type { ReleaseUse } from '../life/releases-api.ts';

/** What the other parts of the engine ask about trust. Each answer rests on the policy of that moment. */
export interface TrustQuestions {
  /** For the build that a transaction brings; `null` if it brings none. */
  evidence(tx: TransactionRecord): Promise<TrustEvidence | null> | null;
  /** Each use of a build with what its target's policy says now. */
  judged(uses: readonly ReleaseUse[]): Promise<readonly ReleaseUse[]>;
  /** Why none of the targets that have a build would take it. Each is asked again before its own grants. */
  whyNoneTrusts(uses: readonly ReleaseUse[]): Promise<Refusal | null>;
}
