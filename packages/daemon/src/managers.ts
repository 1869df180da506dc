import { join } from 'node:path';
import type { DriverTrial, Managers, ProcessManager } from '@idunn/drivers';
import { ok, refusal, refused } from '@idunn/kernel';
import { type ManagerContract, nomadSettingsOf } from '@idunn/release';
import { containersOn } from './containers.ts';
import type { DaemonContext } from './context.ts';

/** Both load the driver by `await import`: a fleet that does not use it never has it in memory. */
interface ManagerEntry {
  /** Called once. It succeeds also while the outside system is away. */
  open(context: DaemonContext): Promise<ProcessManager>;
  trial(context: DaemonContext): Promise<DriverTrial>;
}

export const MANAGERS: Partial<Record<ManagerContract['driver'], ManagerEntry>> = {
  // systemd
  systemd: {
    open: async ({ fleet, directories, machine }) =>
      (await import('@idunn/drivers/systemd')).createSystemd({
        fleet: fleet.last.fleet.id,
        runtime: directories.runtime,
        timers: machine.timers,
      }),
    trial: async ({ machine }) => (await import('@idunn/drivers/systemd')).trySystemd(machine.timers),
  },
  container: {
    open: async (context) => (await containersOn(context)).manager,
    trial: async (context) => (await containersOn(context)).trial(),
  },
  // Nomad
  nomad: {
    async open({ fleet, directories: { runtime }, machine: { timers } }) {
      const { NomadManager } = await import('@idunn/drivers/nomad');
      const settings = () => nomadSettingsOf(fleet.last.fleet);
      return new NomadManager({ fleet: fleet.last.fleet.id, runtime, timers, settings });
    },
    trial: async ({ fleet }) => (await import('@idunn/drivers/nomad')).tryNomad(nomadSettingsOf(fleet.last.fleet)),
  },
};

export const managersOn = (context: DaemonContext): Managers => ({
  // A manager may remember a name over a reboot, which the runtime directory does not outlive.
  directory: join(context.directories.state, 'managed'),
  async open(driver) {
    const entry = MANAGERS[driver];
    if (entry !== undefined) return ok(await entry.open(context));
    return refused(refusal('feature-not-yet-supported', `This version has no workload driver "${driver}".`));
  },
});
