import type { Refusal } from '@idunn/kernel';
import type { StateContract } from '@idunn/release';
import type { Effect } from '../../decisions/steps/effects.ts';
import type { CommonEvidence, StateEvidence } from '../../decisions/steps/evidence.ts';
import type { TransactionRecord } from '../../records/transaction.ts';

/** The effects that make, copy or open a state, and those that let a program act on it or serve from it. */
const GUARDED = [
  'rehearse',
  'rehearse-migration',
  'back-up',
  'adopt-lease',
  'prepare-lease',
  'write-claim',
  'start',
  'start-companion',
  'grant',
  'publish-route',
] as const satisfies readonly Effect['kind'][];
export type GuardedEffect = Extract<Effect, { kind: (typeof GUARDED)[number] }>;

export const isGuarded = (effect: Effect): effect is GuardedEffect => GUARDED.some((kind) => kind === effect.kind);

/** Whether a state root holds the state that its target had (I15). */
export interface StateQuestions {
  /** Why an effect that would use the state is not carried out; `null` if it is. */
  before(target: string, effect: GuardedEffect): Promise<Refusal | null>;
  /** Why nothing may copy the state or run a command on it now; `null` if it may. */
  whyNot(target: string, state: StateContract | null): Promise<Refusal | null>;
  /** Why a migration's backup is not put back: the root holds another state. An operator's restore may go anywhere. */
  beforeUndo(target: string, state: StateContract | null): Promise<Refusal | null>;
  /** For a decision. It looks again only when planning, or when something is amiss. */
  evidence(tx: TransactionRecord, state: StateContract, rows: CommonEvidence['rows']): Promise<StateEvidence>;
}
