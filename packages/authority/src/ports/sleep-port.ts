import { targetOf } from '../model/replica-name.ts';
import { onDuty, sleepingArrivalOf, type TargetRecord } from '../records/target.ts';

/** Both orders stop the activation. `asleep` keeps it stopped, and `waking` replaces it with a new one. */
export type SleepOrder = 'asleep' | 'waking';

/**
 * Tells the engine which targets the daemon has put to sleep. An order is durable. It applies only to the activations
 * that it names, so any new activation ends it.
 */
export interface SleepPort {
  orderFor(target: string, activation: string): SleepOrder | undefined;
  subscribe(listener: (target: string) => void): void;
}

export function sleepOf(port: SleepPort | undefined, record: TargetRecord | undefined): SleepOrder | undefined {
  const activation = record && (onDuty(record)?.document.activation ?? sleepingArrivalOf(record)?.id);
  return activation ? port?.orderFor(targetOf(record.target), activation) : undefined;
}
