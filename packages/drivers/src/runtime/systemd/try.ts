import { existsSync } from 'node:fs';
import { messageOf, type Timers } from '@idunn/kernel';
import type { DriverTrial } from '@idunn/system';
import { Bus, SYSTEM_BUS } from './bus.ts';

/** The first version with `LoadCredential` and `ProtectProc`. */
const LEAST_VERSION = 247;

/** Whether this process could run workloads as units. It starts nothing. */
export async function trySystemd(timers: Timers): Promise<DriverTrial> {
  const otherwise = 'Or take workload.driver out of the binding.';
  const not = (kind: 'missing' | 'unusable', because: string, remedy: string): DriverTrial => ({
    kind,
    because,
    remedy: `${remedy} ${otherwise}`,
  });
  if (!existsSync('/run/systemd/system')) {
    return not('missing', 'systemd does not run this machine', 'Use a machine that it runs.');
  }
  if (process.geteuid?.() !== 0) {
    return not('unusable', 'only root starts units', 'Run the daemon as root: idunn setup.');
  }
  const bus = new Bus(SYSTEM_BUS, timers);
  try {
    const version = String((await bus.properties())['Version']);
    if (Number(/\d+/.exec(version)?.[0]) < LEAST_VERSION) {
      return not('unusable', `systemd ${version} is older than ${LEAST_VERSION}`, 'Upgrade the system.');
    }
    return { kind: 'usable', version, proves: 'the end of every process, by the control group of its unit' };
  } catch (error) {
    return not('unusable', `systemd does not answer on ${SYSTEM_BUS}: ${messageOf(error)}`, 'Install and start dbus.');
  } finally {
    bus.close();
  }
}
