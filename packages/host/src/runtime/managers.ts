import { join } from 'node:path';
import { type MachineManager, nomadSettingsOf } from '@idunn/config';
import type { Managers, ProcessManager } from '@idunn/drivers';
import { ok, refusal, refused } from '@idunn/kernel';
import type { DriverTrial } from '@idunn/system';
import type { HostOptions } from '../options.ts';
import type { Containers } from './containers.ts';

type Driver = MachineManager;

/** Both methods load the driver with `await import`, so a machine that does not use it never has it in memory. */
interface ManagerEntry {
  /** Called once. It also succeeds while the outside system is down. */
  open(): Promise<ProcessManager>;
  trial(): Promise<DriverTrial>;
}

/** The process managers: systemd, a container engine and Nomad. */
export function createManagers(
  { name: fleet, directories: { runtime, state }, settings, timers }: HostOptions,
  containers: Containers,
): Managers & { readonly tryDriver: (driver: Driver) => Promise<DriverTrial> } {
  const nomad = () => nomadSettingsOf(settings());
  const entries: Record<Driver, ManagerEntry> = {
    systemd: {
      open: async () => (await import('@idunn/drivers/systemd')).createSystemd({ fleet, runtime, timers }),
      trial: async () => (await import('@idunn/drivers/systemd')).trySystemd(timers),
    },
    container: containers,
    nomad: {
      async open() {
        const { NomadManager } = await import('@idunn/drivers/nomad');
        return new NomadManager({ fleet, runtime, timers, settings: nomad });
      },
      trial: async () => (await import('@idunn/drivers/nomad')).tryNomad(nomad()),
    },
  };
  const isKnown = (driver: string): driver is Driver => Object.hasOwn(entries, driver);
  /** Services and their tasks share one connection to each manager. */
  const opened: Partial<Record<Driver, Promise<ProcessManager>>> = {};
  return {
    // The names are kept in the state directory: a manager may remember a name across a reboot, which the runtime
    // directory does not survive.
    directory: join(state, 'managed'),
    async open(driver) {
      if (!isKnown(driver)) {
        return refused(refusal('feature-not-yet-supported', `This version has no workload driver "${driver}".`));
      }
      opened[driver] ??= entries[driver].open();
      return ok(await opened[driver]);
    },
    tryDriver: (driver) => entries[driver].trial(),
  };
}
