import type { MachineList } from '@idunn/client';
import { Counter, Gauge, type Registry } from 'prom-client';

/**
 * Registers the machine metrics, and returns a function that sets them before a scrape. Invited and removed machines
 * have no sample.
 */
export function machineGauges(registry: Registry): (list: MachineList | undefined, nowMs: number) => void {
  const registers = [registry];
  const gaugeOf = (name: string, help: string) => new Gauge({ name, help, labelNames: ['machine'], registers });
  const attached = gaugeOf(
    'idunn_machine_attached',
    '1 while the agent of a machine is attached, 0 while it is silent.',
  );
  const silent = gaugeOf('idunn_machine_silent_seconds', 'For how long a machine has been silent; 0 while attached.');
  const dropped = new Counter({
    name: 'idunn_machine_dropped_messages_total',
    help: 'Messages on the agents’ address that were not signed by the expected key, or were out of order.',
    registers,
  });
  return (list, nowMs) => {
    for (const metric of [attached, silent, dropped]) metric.reset();
    dropped.inc(list?.dropped ?? 0);
    for (const { name: machine, state, silentSince } of list?.machines ?? []) {
      if (state !== 'attached' && state !== 'silent') continue;
      attached.set({ machine }, Number(state === 'attached'));
      silent.set({ machine }, silentSince === null ? 0 : Math.max(0, nowMs - Date.parse(silentSince)) / 1_000);
    }
  };
}
