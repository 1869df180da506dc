import { ok, seen } from '@idunn/kernel';
import type { OwnEntry, SharedRestrictions } from '@idunn/region';
import type { DaemonInstance } from '../world/daemon-instance.ts';

const PREFIX = 'maintenance/';
const OFF = 'null';

/**
 * Lists the maintenance entries as the real daemon does: one for each service that is in maintenance on this machine,
 * or has ever been in maintenance in the region.
 */
export function fakeMaintenance(daemon: DaemonInstance, shared: SharedRestrictions): readonly OwnEntry[] {
  const { maintenance } = daemon.machine.disk;
  const ever = Object.keys(shared).flatMap((name) => (name.startsWith(PREFIX) ? name.slice(PREFIX.length) : []));
  return [...new Set([...maintenance.keys(), ...ever])].map((service) => ({
    name: PREFIX + service,
    found: seen({ text: maintenance.get(service) ?? OFF, strictness: Number(maintenance.has(service)) }),
    async replace(text) {
      const apply = (): unknown => (text === OFF ? maintenance.delete(service) : maintenance.set(service, text));
      return (await daemon.attempt('adopt maintenance', () => ok(apply()))).ok;
    },
  }));
}
