import type { Admission, TargetRecord } from '../../records/target.ts';
import { buildOf, NOW, TARGET } from '../../testing/samples.ts';

export const admissionOf = (name: string, stateSchema = 'events-v1'): Admission => ({
  ...buildOf(name).subject,
  transaction: `tx-${name}`,
  admittedAt: NOW,
  stateSchema,
});

/** The sample target: `old` is admitted, and these served before it, the latest first. */
export const servedBefore = (...earlier: readonly Admission[]): TargetRecord => ({
  ...TARGET,
  retained: [],
  admissions: [{ ...admissionOf('old'), transaction: 'tx-0' }, ...earlier],
});
