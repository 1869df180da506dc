import type { StateContract } from '@idunn/config';
import type { Refusal } from '@idunn/kernel';
import type { Effect } from '../../decisions/steps/effects.ts';
import type { CommonEvidence, StateEvidence } from '../../decisions/steps/evidence.ts';
import type { TransactionRecord } from '../../records/transaction.ts';

/** The effects that create, copy or open a state, or let a program use it or serve from it. */
const CHECKED = [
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
export type CheckedEffect = Extract<Effect, { kind: (typeof CHECKED)[number] }>;

export const isChecked = (effect: Effect): effect is CheckedEffect => CHECKED.some((kind) => kind === effect.kind);

/** Checks whether a state root holds the target's known state (I15). */
export interface StateQuestions {
  /** Why an effect that uses the state must not run, or `null` if it may. */
  before(target: string, effect: CheckedEffect): Promise<Refusal | null>;
  /** Why nothing may copy the state or run a command on it now; `null` if it may. */
  whyNot(target: string, state: StateContract | null): Promise<Refusal | null>;
  /**
   * Refuses to restore a migration's backup if the root holds another state. An operator's restore is never refused
   * here.
   */
  beforeUndo(target: string, state: StateContract | null): Promise<Refusal | null>;
  /** The state evidence for a decision. Inspects the root again only during planning, or when something is wrong. */
  evidence(tx: TransactionRecord, state: StateContract, rows: CommonEvidence['rows']): Promise<StateEvidence>;
}
