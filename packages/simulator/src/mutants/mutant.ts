import type { DeployEvidence, decide, decideContinuity, EnginePorts } from '@idunn/authority';
import type { Checked } from '../checkers/types.ts';
import type { Scenario } from '../scenario.ts';
import type { DriverFlaw } from '../world/postgres-plan.ts';

/**
 * A variant of the decision functions that breaks one guarantee, and the scenario in which the checker must detect
 * that.
 */
export interface Mutant {
  readonly name: string;
  readonly breaks: Checked;
  readonly scenario: Scenario;
  readonly decide?: typeof decide;
  readonly decideContinuity?: typeof decideContinuity;
  /** Wraps one engine's ports, to change the order of its durable writes or what it observes. */
  readonly ports?: (ports: EnginePorts) => EnginePorts;
  readonly flaw?: DriverFlaw;
}

export type Slots = DeployEvidence['slots'];

export const mapSlots = (
  e: DeployEvidence,
  change: (slot: Slots[string], activation: string) => Slots[string],
): DeployEvidence => ({
  ...e,
  slots: Object.fromEntries(Object.entries(e.slots).map(([id, slot]) => [id, change(slot, id)])),
});

/** The observer's report, with its disagreements removed. */
export const agreeing = (correlation: Slots[string]['correlation']): Slots[string]['correlation'] =>
  correlation.kind === 'seen' ? { kind: 'seen', value: { ...correlation.value, disagreements: [] } } : correlation;
