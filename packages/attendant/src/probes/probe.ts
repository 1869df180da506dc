import {
  type AttendedProbe,
  type LaunchDocument,
  type Machine,
  messageOf,
  realMachine,
} from '@idunn/workload/attending';
import { bad, good, type ProbeResult } from '../model/reading.ts';
import { askProbeServer } from './ask-server.ts';
import { probeCommand } from './command.ts';
import { probeHttp } from './http.ts';
import { probeTcp } from './tcp.ts';

export interface Probing {
  readonly probe: AttendedProbe;
  readonly endpoint: LaunchDocument['endpoint'];
  /** The Unix socket that the program serves on instead of the endpoint's port. */
  readonly socket?: string | null;
  readonly timeoutMs: number;
}

/** Probes a program once. Never throws: any failure is returned as a bad result with its reason. */
export async function lookAt(
  { probe, endpoint, socket = null, timeoutMs }: Probing,
  machine: Machine,
): Promise<ProbeResult> {
  try {
    if (probe.kind === 'command') {
      const result = await (probe.socket
        ? askProbeServer(probe.socket, timeoutMs, machine)
        : probeCommand(probe, timeoutMs, machine));
      if (!result.good || endpoint === null || socket === null) return result;
      // An image's health check may pass long before the program listens, and the route must not move until then.
      const { good: listens } = await probeTcp({ ...endpoint, socket }, timeoutMs, machine);
      return listens ? result : bad(`${result.said}, but the program accepts no connection`);
    }
    if (probe.kind === 'process') return good('it runs');
    if (endpoint === null) return bad('the program has no endpoint to probe');
    return await (probe.kind === 'http'
      ? probeHttp(probe, { ...endpoint, socket }, timeoutMs, machine)
      : probeTcp({ ...endpoint, socket }, timeoutMs, machine));
  } catch (error) {
    return bad(`the probe cannot be carried out: ${messageOf(error)}`);
  }
}

/** Runs one probe for the daemon, which checks providers outside the fleet. */
export const probeAddress = (probing: Probing): Promise<ProbeResult> => lookAt(probing, realMachine);
