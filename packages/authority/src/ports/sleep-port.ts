import { targetOf } from '../model/replica-name.ts';
import { onDuty, type TargetRecord } from '../records/target.ts';

/** Both stop the activation. `asleep` keeps it stopped, and `waking` replaces it. */
export type SleepOrder = 'asleep' | 'waking';

/** The daemon decides who sleeps. An order is durable, and names activations, so any new activation ends it. */
export interface SleepPort {
  orderFor(target: string, activation: string): SleepOrder | undefined;
  subscribe(listener: (target: string) => void): void;
}

export function sleepOf(port: SleepPort | undefined, record: TargetRecord | undefined): SleepOrder | undefined {
  const replica = record && onDuty(record);
  return replica ? port?.orderFor(targetOf(record.target), replica.document.activation) : undefined;
}
